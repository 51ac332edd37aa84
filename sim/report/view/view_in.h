/* view_in.h - internal declarations for the files of sim/report/view/. */
#ifndef SIM_REPORT_VIEW_VIEW_IN_H
#define SIM_REPORT_VIEW_VIEW_IN_H

#include "base/map.h"
#include "sim/report/view/view.h"
#include "sim/support/bump.h"

enum view_kind {
    VIEW_SEND,    /* to, name, fields, transit */
    VIEW_RECEIVE, /* sent */
    VIEW_LINE,    /* level, words, line, code, values */
    VIEW_STATE,   /* state */
    VIEW_BEGIN,   /* op, words */
    VIEW_END,     /* op, fate, result */
    VIEW_FIELD,   /* key, value */
    VIEW_CUT,     /* to, cut */
    VIEW_DISK,    /* words */
};
#define VIEW_EVENTS_MAX 1000000u /* per recording: about 7 MB when compressed */
#define VIEW_MORE_MAX   5u
struct view_event {
    uint64_t at_us;
    enum view_kind kind;
    bool heard;                  /* SEND: it has arrived */
    bool kept;                   /* view_fold.c */
    uint32_t way;                /* SEND: port and direction */
    int32_t process;             /* -1: the world */
    int32_t more[VIEW_MORE_MAX]; /* as above */
};

struct view_group;
struct view {
    struct run_viewer viewer;
    struct bump bump;     /* texts and fields of the present run */
    struct mem_heap heap; /* arrays that grow */
    bool failed;          /* memory ran out */
    struct run *run;
    struct sim *sim;
    struct view_event *events;
    uint32_t event_count, event_room;
    uint32_t most;        /* VIEW_EVENTS_MAX; twice as many are kept until the end */
    uint32_t violated;    /* the event with the first violation + 1; 0: none */
    uint64_t from_us;     /* earlier events were dropped */
    uint64_t until_us;    /* later events were dropped; 0: none */
    struct span members;  /* of view_add */
    struct span *strings; /* interned; the first one is empty */
    uint32_t string_count, string_room;
    struct map string_at; /* by hash: its place in `strings` */
    uint32_t *sent;       /* by serial of the record: its event + 1; 0: none */
    uint32_t sent_room;
    uint32_t unheard; /* for records without a serial: all before this event have arrived */
    struct view_group *groups[GUEST_PROCESS_MAX]; /* the state of each process: view_look.c */
    struct map fields;                            /* its fields, by process, group and name */
    uint32_t look;                                /* number of the last look */
    struct guest_set cut[GUEST_PROCESS_MAX];      /* links that are cut now */
};

/* Record an event at the current time. */
void view_put(struct view *view, struct view_event event);
/* Drop the first `from` events, except those that describe the state at that point. */
void view_fold(struct view *view, uint32_t from);
/* At the end of the run, keep at most view->most events, mostly from before the violation. */
void view_trim(struct view *view);
/* Record what has changed in a process. */
void view_look(struct view *view, uint32_t process);
/* Record a trace event as state, for a guest without a `look` function. */
void view_saw(struct view *view, const struct sim_event *event);
/* The number of a text in the table; 0 when memory ran out. */
uint32_t view_text(struct view *view, struct span text);
/* The number of a state in the recording: those of the guest, then down and paused. */
int32_t view_state(const struct guest *guest, uint32_t state);
/* Print the fields of a record: "zxid=1:3 err=NONODE". */
void view_fields(struct run *played, const struct sim_event *event, struct text *text);

#endif
