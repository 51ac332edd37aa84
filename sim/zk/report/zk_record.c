/* zk_record.c - records the client history of a run: docs/reference/formats/history.md. */
#include "protocol/lines/zk_lines.h"
#include "sim/zk/report/zk_report.h"

static void begin(const struct zk_run *zk, struct bytes *line)
{
    bytes_init(line, zk->run->mem);
}

static void end(struct zk_run *zk, struct bytes *line)
{
    if (!line->failed) {
        guest_record(zk->run, bytes_span(line));
    }
    bytes_drop(line);
}

static struct span client_name(const struct zk_run *zk, const struct zk_client *client)
{
    return span_text(sim_name(zk->run->sim, client->process));
}

void zk_record_begin(struct zk_run *zk)
{
    struct bytes line;

    if (zk->run->recording) {
        begin(zk, &line);
        zk_line_heading(&line, true, (struct span){0});
        end(zk, &line);
    }
}

void zk_record_ask(struct zk_run *zk, struct zk_ask *op, struct span ask)
{
    op->asked_len = ask.len;
    op->asked = zk->run->recording && op->call != NULL ? zk_copy(zk, ask) : (struct span){0};
}

void zk_record_answer(struct zk_run *zk, uint64_t tag, const struct client_answer *answer)
{
    const struct zk_ask *op = zk_op_of(zk, tag);
    const struct guest_op *shown = guest_op_find(zk->run, tag);
    const struct zk_session *session;
    struct wire_request request;
    struct bytes line;

    if (op == NULL || shown == NULL || op->asked.len == 0 ||
        client_ask_decode(op->asked, &request) != ERR_OK) {
        return;
    }
    session = zk_session_find(zk, op->session);
    begin(zk, &line);
    zk_line_operation(&line, &(struct zk_line_operation){
                                 .client = client_name(zk, &zk->clients[op->client]),
                                 .session = op->session,
                                 .xid = op->xid,
                                 .read_only = session != NULL && session->read_only,
                                 .invoke_us = shown->begin_us,
                                 .return_us = sim_now(zk->run->sim),
                                 .request = &request,
                                 .answer = answer,
                             });
    end(zk, &line);
}

void zk_record_news(struct zk_run *zk, const struct zk_client *client, const struct effect *effect)
{
    struct zk_line_news news = {.client = client_name(zk, client),
                                .session = client->session,
                                .at_us = sim_now(zk->run->sim),
                                .text = effect->bytes};
    struct bytes line;

    if (!zk->run->recording || (effect->id != TRACE_EVENT && effect->id != TRACE_CLIENT_STATE)) {
        return;
    }
    begin(zk, &line);
    if (effect->id == TRACE_EVENT) {
        zk_line_event(&line, &news, (int32_t)(int64_t)effect->a, (int64_t)effect->b);
    } else {
        news.session = (int64_t)effect->b;
        zk_line_state(&line, &news, (enum client_state)effect->a);
    }
    end(zk, &line);
}

void zk_record_txn(struct zk_run *zk, const struct txn *txn)
{
    struct bytes line;

    if (zk->run->recording) {
        begin(zk, &line);
        zk_line_txn(&line, txn, UINT64_MAX);
        end(zk, &line);
    }
}

void zk_record_end(struct zk_run *zk)
{
    for (uint32_t tag = 1; zk->run->recording && tag < zk->op_room; tag++) {
        const struct zk_ask *op = zk_op_of(zk, tag);

        if (op != NULL && !op->answered) {
            zk_record_answer(zk, tag, NULL);
        }
    }
}
