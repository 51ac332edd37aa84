/* election_empty.h - private to election: whom a member without a history may support.
 *
 * An empty member is new, or has lost its disk, and cannot tell which. In the second case it may
 * have completed the quorum of a write that only one other voter still has. So once it has heard of
 * any history it is wary: it may help to elect a leader only if it hears every voter in this round,
 * and none has a better history than that leader.
 *
 * Until then it votes for itself with zxid 0 and epoch 0. That vote takes part in the rounds of
 * every implementation, and lets other empty members hear this one, but beats no history.
 *
 * A vote is at least as good as its sender's own history. That is also true for a voter with a
 * corrupt log, which names no candidate, and so is not heard, until it finds one that has all it
 * has lost (election_pledge). But a server resends its last notification on a new connection, even
 * if it has logged much since. So the round of a voter's first notification does not count. */
#ifndef PROTOCOL_ELECTION_ELECTION_EMPTY_H
#define PROTOCOL_ELECTION_ELECTION_EMPTY_H

#include "protocol/election/election_table.h"

/* Does the vote of `from` show that the ensemble has, or had, a history? */
bool election_shows_history(const struct election *election, int64_t from, const struct vote *vote);
/* The best vote of this round, if a wary member may adopt it; otherwise NULL. */
const struct vote *election_find_support(const struct election *election);
/* Has a wary member a vote of every voter, but in a round that does not count? */
bool election_needs_round(const struct election *election);
/* Emit TRACE_AWAITS_VOTERS if this is a wary voter that has not heard every other one. */
void election_trace_unheard(const struct election *election, struct fx *fx, uint64_t now_us);

#endif
