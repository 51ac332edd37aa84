/* random_device.c - makes C++'s std::random_device ask the model. libstdc++ would use RDRAND, which
 * many processors cannot hide. */
#include <sys/syscall.h>

unsigned random_device_value(void *device) __asm__("_ZNSt13random_device9_M_getvalEv");
unsigned random_device_value(void *device)
{
    unsigned value = 0;
    long result = SYS_getrandom;

    (void)device;
    __asm__ volatile("syscall"
                     : "+a"(result)
                     : "D"(&value), "S"(sizeof(value)), "d"(0)
                     : "rcx", "r11", "memory");
    return value;
}
