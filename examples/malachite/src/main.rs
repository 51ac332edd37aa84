//! A chain of blocks on Malachite, an implementation of the Tendermint consensus algorithm.

mod checks;
mod context;
mod messages;
mod server;
mod signing;

use terrarium_sim::{Guest, Param, json};

use server::Server;

const FIELDS: [&str; 3] = ["height", "round", "value"];
/// The unchanged library fails this check, which would hide its other findings.
const EVIDENCE: &str = if cfg!(feature = "planted") { "on" } else { "off" };

fn main() {
    let guest = Guest::<Server>::new("malachite", "n")
        .summary("a chain of blocks on Malachite, an implementation of Tendermint")
        .option(Param::number("heights").default("2").help("the number of blocks to decide"))
        .option(Param::time("interval").default("200ms").help("the pause between two blocks"))
        .option(Param::time("timeout").default("200ms").help("the timeouts of round 0"))
        .option(
            Param::time("gossip").default("1s").help("the wait before a validator asks for help"),
        )
        .option(Param::choice("locking", &["on", "off"]).default("on").help("the check `locking`"))
        .option(
            Param::choice("evidence", &["on", "off"])
                .default(EVIDENCE)
                .help("the check `evidence`"),
        )
        .message("PROPOSAL", &["height", "round", "value", "pol_round"])
        .message("PREVOTE", &FIELDS)
        .message("PRECOMMIT", &FIELDS)
        .message("POLKA", &FIELDS)
        .message("DECISION", &FIELDS)
        .message("VOTES", &["height", "round"])
        .message("STATUS", &["height", "round"])
        .trace("proposed", &FIELDS)
        .trace("prevoted", &FIELDS)
        .trace("precommitted", &FIELDS)
        .trace("decided", &FIELDS)
        .trace("accused", &["height", "validator", "copies"])
        .states(&["voting", "proposing", "finished"])
        .role("leader", "proposing")
        .checks(&checks::GUARANTEES, checks::History::new)
        .condition(
            "finished",
            "all honest validators have decided all heights",
            [],
            checks::finished,
        )
        .looks()
        .byzantine(json!({"tolerates": "third", "round": "round", "first_node": 1}))
        .byzantine(json!({"decision": "decided", "height": "height"}))
        .byzantine(json!({"parts": messages::parts()}))
        .resign(messages::resign)
        .worlds(&[
            "cluster malachite nodes=[4|4|4|5] heights=[2..4] interval=[50ms..500ms] \
             timeout=[50ms..200ms] gossip=[300ms..3s]",
            "run [1s..4s]",
            "within 60s expect finished",
        ]);
    #[cfg(feature = "planted")]
    let guest = guest
        .option(Param::planted("bug", malachite_types::planted::BUGS).help("a bug in the library"));
    guest.run()
}
