#include "sim/search/stop.h"

#include "command/command.h"
#include "sim/search/crashes.h"

#include <signal.h>
#include <stdio.h>
#include <sys/prctl.h>
#include <time.h>
#include <unistd.h>

/* `timeout` signals a program and then its process group. A repeat within this time is therefore
 * not treated as a second request. */
#define AGAIN_MS 100

static volatile sig_atomic_t asked; /* the signal; 0: none yet */
static volatile int64_t asked_ms;
static struct run *volatile playing;

static void on_signal(int number)
{
    if (asked != 0) {
        if ((int64_t)(cli_wall_us() / 1000) - asked_ms >=
            AGAIN_MS) { /* a second request: exit immediately */
            signal(number, SIG_DFL);
            raise(number);
        }
        return;
    }
    asked = number;
    asked_ms = (int64_t)(cli_wall_us() / 1000);
    if (playing != NULL) {
        run_interrupt(playing);
    }
}

/* Catch SIGINT even if it is ignored, as it is for a background job of a shell script: hours of
 * work should stop with the script, and on `kill -INT`. */
void stop_catch(void)
{
    struct sigaction action = {.sa_handler = on_signal}; /* without SA_RESTART: reads return */

    sigemptyset(&action.sa_mask);
    sigaction(SIGINT, &action, NULL);
    sigaction(SIGTERM, &action, NULL);
    crashes_catch();
}

bool stop_asked(void)
{
    return asked != 0;
}

void stop_play(struct run *run, const struct run_options *options, struct run_report *report)
{
    playing = run;
    run_play(run, options, report);
    playing = NULL;
}

int stop_exit(int result)
{
    int number = asked;

    if (number != 0) {
        fflush(stdout);
        signal(number, SIG_DFL);
        raise(number);
        return 128 + number; /* the first process of a container survives the signal */
    }
    return result;
}

void stop_child(void)
{
    prctl(PR_SET_PDEATHSIG, SIGKILL);
    signal(SIGINT, SIG_IGN);
    signal(SIGPIPE, SIG_IGN);
    crashes_catch();
}
