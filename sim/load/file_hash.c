#include "sim/load/file_hash.h"

#include "base/hash.h"
#include "sim/pipe/pipe.h"

#include <fcntl.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <unistd.h>

#define COMMAND_BYTES 4000u

bool file_hash(const char *path, uint64_t *hash)
{
    struct stat status;
    int file =
        stat(path, &status) == 0 && S_ISREG(status.st_mode) ? open(path, O_RDONLY | O_CLOEXEC) : -1;
    void *bytes = file < 0 || status.st_size == 0
                      ? MAP_FAILED
                      : mmap(NULL, (size_t)status.st_size, PROT_READ, MAP_PRIVATE, file, 0);

    *hash = 0;
    if (bytes != MAP_FAILED) {
        *hash = hash_bytes(span_make(bytes, (size_t)status.st_size), 0);
        (void)munmap(bytes, (size_t)status.st_size);
    }
    return file >= 0 && close(file) == 0;
}

uint64_t command_hash(const char *command, uint64_t sum)
{
    char buffer[COMMAND_BYTES + 2];
    char *words[COMMAND_BYTES + 2];
    uint64_t hash;

    if (command != NULL && strlen(command) <= COMMAND_BYTES) {
        pipe_split(command, buffer, words);
        for (char **word = words; *word != NULL; word++) {
            sum = file_hash(*word, &hash) ? hash_u64(hash, sum) : sum;
        }
    }
    return sum;
}
