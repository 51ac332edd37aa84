//! The guarantees of Tendermint. The simulator shows the checks only the honest validators.

use std::collections::BTreeMap;

use terrarium_sim::{Checks, Fields, Observation, Query, Verdict, Violation};

use crate::context::{Block, Height};
use crate::server::Server;

pub const GUARANTEES: [(&str, &str); 5] = [
    ("agreement", "all honest validators decide the same block at each height"),
    ("validity", "an honest validator decides only valid blocks"),
    ("no-equivocation", "an honest validator signs only one value in each step of a round"),
    ("locking", "an honest validator locks a block, or votes against its lock, only after a polka"),
    ("evidence", "an honest validator stores the same evidence of an equivocation only once"),
];

/// A trace event. The value 0 is nil.
struct Signed {
    process: String,
    name: String,
    round: i64,
    value: i64,
}

pub struct History {
    /// The number of honest prevotes that every polka contains. It is 0 if `locking` is off.
    honest_in_polka: usize,
    /// The first decision of each height, and the validator that made it.
    decided: BTreeMap<i64, (i64, String)>,
    /// The proposals and votes of each height, without repetitions.
    signed: BTreeMap<i64, Vec<Signed>>,
}

impl History {
    pub fn new(options: &Fields) -> Self {
        let nodes = options.int("nodes") as usize;
        let (quorum, faulty) = (2 * nodes / 3 + 1, (nodes - 1) / 3);
        let honest_in_polka = if options.text("locking") == "on" { quorum - faulty } else { 0 };
        Self { honest_in_polka, decided: BTreeMap::new(), signed: BTreeMap::new() }
    }

    fn decide(&mut self, process: &str, height: i64, value: i64) -> Result<(), Violation> {
        let what = format!("{process} decides block {value} at height {height}");
        if !Block(value as u64).is_valid_at(Height(height as u64)) {
            return Err(Violation::new("validity", format!("{what}, where it is invalid")));
        }
        let (first, other) = self.decided.entry(height).or_insert((value, process.to_owned()));
        if *first != value {
            let why = format!("{what}, but {other} decided {first}");
            return Err(Violation::new("agreement", why));
        }
        Ok(())
    }

    fn sign(&mut self, height: i64, new: Signed) -> Result<(), Violation> {
        let Signed { process, name, round, value } = &new;
        let what = || format!("{process} has {name} {value} in round {round} of height {height}");
        let all = self.signed.entry(height).or_default();
        let own = || all.iter().filter(|old| old.process == *process);
        if let Some(old) = own().find(|old| old.name == *name && old.round == *round) {
            let why = format!("{}, and also {}", what(), old.value);
            return if old.value == *value {
                Ok(())
            } else {
                Err(Violation::new("no-equivocation", why))
            };
        }
        let polka_in = |round: i64| {
            let prevotes = all.iter().filter(|it| it.name == "prevoted" && it.round == round);
            prevotes.filter(|it| it.value == *value).count() >= self.honest_in_polka
        };
        let lock = own().rfind(|old| old.name == "precommitted" && old.value != 0);
        let reason = match (name.as_str(), lock) {
            _ if *value == 0 => None,
            ("precommitted", _) if !polka_in(*round) => Some("in that round".to_owned()),
            ("prevoted", Some(lock))
                if lock.value != *value && !(lock.round..*round).any(polka_in) =>
            {
                Some(format!("since {process} locked {} in round {}", lock.value, lock.round))
            }
            _ => None,
        };
        if let Some(reason) = reason {
            let why = format!("{}, but no quorum has prevoted for it {reason}", what());
            return Err(Violation::new("locking", why));
        }
        all.push(new);
        Ok(())
    }
}

impl Checks for History {
    fn saw(&mut self, event: &Observation) -> Result<(), Violation> {
        let Observation { process, name, fields, .. } = event;
        if name == "accused" && fields.int("copies") > 1 {
            let (copies, validator) = (fields.int("copies"), fields.int("validator"));
            let why =
                format!("{process} stores {copies} copies of its evidence against n{validator}");
            return Err(Violation::new("evidence", why));
        }
        if fields.get("value").is_none() {
            return Ok(());
        }
        let [height, round, value] = ["height", "round", "value"].map(|field| fields.int(field));
        if name == "decided" {
            return self.decide(process, height, value);
        }
        self.sign(height, Signed { process: process.clone(), name: name.clone(), round, value })
    }
}

pub fn finished(query: &Query<'_, Server>) -> Verdict {
    match query.nodes.iter().find(|(_, server)| server.reported < server.heights) {
        Some((name, server)) => {
            Verdict::unmet(format!("{name} has not decided height {}", server.reported + 1))
        }
        None if query.nodes.is_empty() => Verdict::unmet("no honest validator is running"),
        None => Verdict::holds(),
    }
}
