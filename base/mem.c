#include "base/mem.h"

#include "base/ensure.h"
#include "base/minmax.h"

#include <string.h>

void *mem_get(struct mem *mem, size_t size)
{
    void *at;

    ENSURE(size > 0);
    ENSURE(mem->used_bytes <= mem->limit_bytes);
    mem->get_count++;
    if (size > mem->limit_bytes - mem->used_bytes || mem->get_count == mem->fail_at) {
        mem->refused++;
        return NULL;
    }
    at = mem->get(mem, size);
    if (at == NULL) {
        mem->refused++;
    } else {
        mem->used_bytes += size;
    }
    return at;
}

void *mem_get_zero(struct mem *mem, size_t size)
{
    void *at = mem_get(mem, size);

    if (at != NULL) {
        memset(at, 0, size);
    }
    return at;
}

void mem_put(struct mem *mem, void *at, size_t size)
{
    if (at == NULL) {
        return;
    }
    ENSURE(size > 0 && size <= mem->used_bytes);
    mem->used_bytes -= size;
    mem->put(mem, at, size);
}

void *mem_grow(struct mem *mem, void *at, size_t size_old, size_t size_new)
{
    void *fresh = mem_get(mem, size_new);

    if (fresh == NULL || at == NULL) {
        return fresh;
    }
    memcpy(fresh, at, MIN(size_old, size_new));
    mem_put(mem, at, size_old);
    return fresh;
}

bool mem_widen(struct mem *mem, void *array, uint32_t *capacity, uint32_t count, size_t item)
{
    uint32_t more = *capacity == 0 ? 8 : *capacity;
    void *at;

    while (more <= count) {
        if (more > UINT32_MAX / 2) {
            return false;
        }
        more *= 2;
    }
    memcpy(&at, array, sizeof(at));
    at = mem_grow(mem, at, *capacity * item, more * item);
    if (at == NULL) {
        return false;
    }
    memset((uint8_t *)at + *capacity * item, 0, (more - *capacity) * item);
    memcpy(array, &at, sizeof(at));
    *capacity = more;
    return true;
}
