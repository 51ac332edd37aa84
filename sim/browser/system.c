#include "sim/browser/system.h"
#include "base/minmax.h"

#include <string.h>
#include <wasi/api.h>

static struct {
    char at[1024];
    size_t len;
    bool begun;
} said;

/* Provided by the linker: runs static constructors. */
void __wasm_call_ctors(void);

void system_begin(void)
{
    if (!said.begun) {
        said.begun = true;
        __wasm_call_ctors();
    }
    said.len = 0;
    said.at[0] = '\0';
}

const char *system_said(void)
{
    return said.at;
}

/* These replace the imports through which wasi-libc would call the page. */

__wasi_errno_t __wasi_fd_write(__wasi_fd_t fd, const __wasi_ciovec_t *parts, size_t count,
                               __wasi_size_t *written)
{
    (void)fd;
    *written = 0;
    for (size_t i = 0; i < count; i++) {
        size_t left = sizeof(said.at) - 1 - said.len;
        size_t len = MIN(parts[i].buf_len, left);

        memcpy(said.at + said.len, parts[i].buf, len);
        said.len += len;
        said.at[said.len] = '\0';
        *written += parts[i].buf_len;
    }
    return __WASI_ERRNO_SUCCESS;
}

__wasi_errno_t __wasi_fd_close(__wasi_fd_t fd)
{
    (void)fd;
    return __WASI_ERRNO_SUCCESS;
}

__wasi_errno_t __wasi_fd_seek(__wasi_fd_t fd, __wasi_filedelta_t offset, __wasi_whence_t whence,
                              __wasi_filesize_t *at)
{
    (void)fd;
    (void)offset;
    (void)whence;
    (void)at;
    return __WASI_ERRNO_SPIPE;
}

__wasi_errno_t __wasi_fd_fdstat_get(__wasi_fd_t fd, __wasi_fdstat_t *stat)
{
    (void)fd;
    (void)stat;
    return __WASI_ERRNO_BADF;
}

/* Newer versions of wasi-libc refer to this in the object that has close(). */
__wasi_errno_t __wasi_fd_renumber(__wasi_fd_t fd, __wasi_fd_t to)
{
    (void)fd;
    (void)to;
    return __WASI_ERRNO_BADF;
}

[[noreturn]] void __wasi_proc_exit(__wasi_exitcode_t code)
{
    (void)code;
    __builtin_trap();
}
