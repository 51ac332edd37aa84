/* vdso.c - a replacement for the vDSO, so that programs read the simulated clock without a stop.
 *
 * Clock reads are about half of all system calls. The image is the least ELF that glibc, musl and
 * Go accept: three symbols, with their version. The clock is on the page after it. */
#include "sim/programs/tracer/tracer_in.h"

#include <elf.h>
#include <stddef.h>

#define NAME        "linux-vdso.so.1"
#define SYMBOL      "__vdso_clock_gettime"
#define SYMBOL_DAY  "__vdso_gettimeofday"
#define SYMBOL_TIME "__vdso_time"
#define VERSION     "LINUX_2.6"
#define CODE_START  2048u
#define CODE_DAY    (CODE_START + 128)
#define CODE_TIME   (CODE_START + 256)

/* The code is only copied, so its addresses are relative: the clock is 2048 bytes after its start.
 * 0xf3 selects the wall and monotonic clocks, and 0x21 the wall clocks among them.
 * gettimeofday and time call the code of clock_gettime, with a struct timespec on the stack. */
static_assert(TRACER_PAGE - CODE_START == 2048 && SHARED_OFFSET == TRACER_PAGE, "see the code");
__asm__(".pushsection .rodata\n"
        ".globl vdso_code, vdso_code_end\n"
        ".hidden vdso_code, vdso_code_end\n"
        "vdso_code:\n"
        "0:  lea 0b+2048(%rip), %r8\n"
        "    cmp $7, %edi\n"
        "    ja 2f\n"
        "    mov $0xf3, %eax\n"
        "    bt %edi, %eax\n"
        "    jnc 2f\n"
        "    mov (%r8), %rax\n"
        "    cmp 8(%r8), %rax\n"
        "    jae 2f\n"
        "    add 24(%r8), %rax\n"
        "    mov %rax, (%r8)\n"
        "    mov $0x21, %ecx\n"
        "    bt %edi, %ecx\n"
        "    jnc 1f\n"
        "    add 16(%r8), %rax\n"
        "1:  xor %edx, %edx\n"
        "    mov $1000000000, %ecx\n"
        "    div %rcx\n"
        "    mov %rax, (%rsi)\n"
        "    mov %rdx, 8(%rsi)\n"
        "    xor %eax, %eax\n"
        "    ret\n"
        "2:  mov $228, %eax\n" /* clock_gettime */
        "    syscall\n"
        "    ret\n"
        "    .org 0b+128\n" /* gettimeofday */
        "    push %rdi\n"
        "    push %rsi\n"
        "    sub $16, %rsp\n"
        "    xor %edi, %edi\n"
        "    mov %rsp, %rsi\n"
        "    call 0b\n"
        "    pop %r8\n"
        "    pop %rax\n"
        "    pop %rsi\n"
        "    pop %rdi\n"
        "    test %rsi, %rsi\n"
        "    jz 3f\n"
        "    movq $0, (%rsi)\n"
        "3:  test %rdi, %rdi\n"
        "    jz 4f\n"
        "    xor %edx, %edx\n"
        "    mov $1000, %ecx\n"
        "    div %rcx\n"
        "    mov %r8, (%rdi)\n"
        "    mov %rax, 8(%rdi)\n"
        "4:  xor %eax, %eax\n"
        "    ret\n"
        "    .org 0b+256\n" /* time */
        "    push %rdi\n"
        "    sub $16, %rsp\n"
        "    xor %edi, %edi\n"
        "    mov %rsp, %rsi\n"
        "    call 0b\n"
        "    pop %rax\n"
        "    pop %rdx\n"
        "    pop %rdi\n"
        "    test %rdi, %rdi\n"
        "    jz 5f\n"
        "    mov %rax, (%rdi)\n"
        "5:  ret\n"
        "vdso_code_end:\n"
        ".popsection\n");
extern const uint8_t vdso_code[], vdso_code_end[];

struct image {
    Elf64_Ehdr header;
    Elf64_Phdr segments[2];
    Elf64_Dyn dynamic[10];
    Elf64_Sym symbols[4];
    Elf32_Word hash[7]; /* counts of buckets and symbols, one bucket, the chains */
    struct {
        Elf64_Verdef entry;
        Elf64_Verdaux name;
    } versions[2];
    Elf64_Versym symbol_versions[4];
    char strings[1 + sizeof(NAME) + sizeof(SYMBOL) + sizeof(VERSION) + sizeof(SYMBOL_DAY) +
                 sizeof(SYMBOL_TIME)];
};
#define AT(member) offsetof(struct image, member)
#define FUNCTION(name_at, code_at)                   \
    {.st_name = (name_at),                           \
     .st_info = ELF64_ST_INFO(STB_GLOBAL, STT_FUNC), \
     .st_shndx = 1,                                  \
     .st_value = (code_at)}
#define NAME_OF_DAY (1 + sizeof(NAME) + sizeof(SYMBOL) + sizeof(VERSION))

static const struct image image = {
    .header = {.e_ident = {ELFMAG0, ELFMAG1, ELFMAG2, ELFMAG3, ELFCLASS64, ELFDATA2LSB, EV_CURRENT},
               .e_type = ET_DYN,
               .e_machine = EM_X86_64,
               .e_version = EV_CURRENT,
               .e_phoff = AT(segments),
               .e_ehsize = sizeof(Elf64_Ehdr),
               .e_phentsize = sizeof(Elf64_Phdr),
               .e_phnum = 2},
    .segments = {{.p_type = PT_LOAD,
                  .p_flags = PF_R | PF_X,
                  .p_filesz = TRACER_PAGE,
                  .p_memsz = TRACER_PAGE,
                  .p_align = TRACER_PAGE},
                 {.p_type = PT_DYNAMIC,
                  .p_flags = PF_R,
                  .p_offset = AT(dynamic),
                  .p_vaddr = AT(dynamic),
                  .p_filesz = sizeof(image.dynamic),
                  .p_memsz = sizeof(image.dynamic)}},
    .dynamic = {{DT_SONAME, {1}},
                {DT_HASH, {AT(hash)}},
                {DT_STRTAB, {AT(strings)}},
                {DT_STRSZ, {sizeof(image.strings)}},
                {DT_SYMTAB, {AT(symbols)}},
                {DT_SYMENT, {sizeof(Elf64_Sym)}},
                {DT_VERDEF, {AT(versions)}},
                {DT_VERDEFNUM, {2}},
                {DT_VERSYM, {AT(symbol_versions)}}},
    .symbols = {[1] = FUNCTION(1 + sizeof(NAME), CODE_START),
                [2] = FUNCTION(NAME_OF_DAY, CODE_DAY),
                [3] = FUNCTION(NAME_OF_DAY + sizeof(SYMBOL_DAY), CODE_TIME)},
    .hash = {1, 4, 1, 0, 2, 3, 0},
    /* The large numbers are the ELF hashes of NAME and VERSION. */
    .versions = {{{1, VER_FLG_BASE, 1, 1, 0xdeebfa1, sizeof(Elf64_Verdef),
                   sizeof(image.versions[0])},
                  {1, 0}},
                 {{1, 0, 2, 1, 0x3ae75f6, sizeof(Elf64_Verdef), 0},
                  {1 + sizeof(NAME) + sizeof(SYMBOL), 0}}},
    .symbol_versions = {0, 2, 2, 2},
    .strings = "\0" NAME "\0" SYMBOL "\0" VERSION "\0" SYMBOL_DAY "\0" SYMBOL_TIME};

void vdso_build(uint8_t *pages)
{
    memcpy(pages, &image, sizeof(image));
    memcpy(pages + CODE_START, vdso_code, (uintptr_t)vdso_code_end - (uintptr_t)vdso_code);
}
