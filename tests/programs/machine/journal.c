/* journal FOLDER write|dsync|fsync: prints its file, and after a second writes it through AIO. */
#define _GNU_SOURCE
#include "../show.h"

#include <fcntl.h>
#include <linux/aio_abi.h>

int main(int count, char **words)
{
    const int file = count == 3 && chdir(words[1]) == 0 ? open("a", O_RDWR | O_CREAT, 0644) : -1;
    const long requests = strcmp(words[2], "fsync") == 0 ? 2 : 1;
    struct iocb change = {.aio_lio_opcode = IOCB_CMD_PWRITE,
                          .aio_fildes = file,
                          .aio_buf = (size_t)"kept",
                          .aio_nbytes = 4,
                          .aio_rw_flags = strcmp(words[2], "dsync") == 0 ? RWF_DSYNC : 0};
    struct iocb sync = {.aio_lio_opcode = IOCB_CMD_FSYNC, .aio_fildes = file};
    struct iocb *blocks[] = {&change, &sync};
    struct io_event events[2];
    aio_context_t context = 0;
    char text[8] = "";

    printf("found %s\n", read(file, text, 4) == 4 ? text : "nothing");
    sleep(1);
    RAW(io_setup, 2, &context);
    RAW(io_submit, context, requests, blocks);
    puts("submitted");
    RAW(io_getevents, context, requests, requests, events, NULL);
    puts(events[requests - 1].res < 0 ? strerrorname_np((int)-events[requests - 1].res) : "done");
    pause();
}
