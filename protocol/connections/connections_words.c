/* connections_words.c - sends the answers to four-letter words. A long one is sent in pieces, each
 * when the one before it has drained. */
#include "protocol/connections/connections_internal.h"

#include <string.h>

static enum connections_word word_answer(struct connections *connections,
                                         struct connection *connection, struct span input,
                                         struct fx *fx)
{
    struct bytes *out = fx_out(fx);
    enum connections_word word;

    report_begin_piece(connection->report, connections->options.step_work);
    conn_set_phase(connection, CONN_LEAVING);
    word = connections->answer_word(connections->answer_context, input, connection->report, out);
    conn_set_phase(connection, CONN_FRESH); /* a failover leaves such connections alone */
    if (word != WORD_ANSWERED) {
        report_drop(connections->mem, connection->report);
        connection->report = NULL;
        return word;
    }
    /* Not conn_send and conn_close, which would hold the response until a failover has ended. */
    conn_lease_send(connections, connection, fx_copy(fx, bytes_span(out)), fx);
    if (connection->report->more) {
        conn_stall(connection, STALL_REPORT, fx); /* its client may have closed its own side */
        conn_mark_active(connections, connection);
        conn_unread_ask(connections, connection, fx);
        conn_unread_sent(connections, connection, out->len, fx);
    } else {
        conn_stats_sent(connections, connection);
        conn_close_now(connections, connection, REASON_WORD_ANSWERED, true, fx);
    }
    return WORD_ANSWERED;
}

/* The words are letters, while a valid frame length begins with a zero. */
enum connections_word conn_word(struct connections *connections, struct connection *connection,
                                struct span input, struct fx *fx)
{
    if (input.at[0] == 0 || connections->answer_word == NULL) {
        return WORD_NONE;
    }
    if (connection->stats.received == 0) { /* its response includes it in the count */
        conn_stats_received(connections, connection, sizeof(connection->word));
    }
    memcpy(connection->word, input.at, sizeof(connection->word));
    connection->report = report_make(connections->mem);
    if (connection->report == NULL) {
        conn_refuse(connections, connection, REASON_OUT_OF_MEMORY, fx);
        return WORD_ANSWERED;
    }
    return word_answer(connections, connection, input, fx);
}

void conn_word_continue(struct connections *connections, struct connection *connection,
                        struct fx *fx)
{
    (void)word_answer(connections, connection,
                      span_make(connection->word, sizeof(connection->word)), fx);
}
