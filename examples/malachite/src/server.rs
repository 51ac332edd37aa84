//! A validator: Malachite's driver, and the parts that Tendermint expects from its host.
//!
//! The driver decides one height. The host verifies signatures, runs timers, passes on what it has
//! seen, and keeps a write-ahead log. It gives the driver every authentic message of the current
//! height, including duplicates and equivocations.

use std::collections::BTreeMap;
use std::mem;
use std::time::Duration;

use malachite_driver::{Driver, Input, Output, ThresholdParams};
use malachite_types::{
    CommitCertificate, NilOrVal, Round, SignedMessage, SignedVote, SigningProvider,
    SigningProviderExt, Timeout, TimeoutKind, ValidatorSet, Validity, VoteType,
};
use terrarium_sim::{Error, Event, Look, Node, Process, Value, json, serde_json};

use crate::context::{Block, Chain, Height, Proposal, Validator, Validators};
use crate::messages::{Message, value_number};
use crate::signing::Key;

const LOG: &str = "log";

/// From this round on, a validator that locks a block sends the others the reason at once, so that
/// a faulty node cannot keep locks hidden from the next proposer.
const ANNOUNCE_LOCK_ROUND: Round = Round::new(3);

#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Timer {
    /// The proposer has built its block.
    Block,
    Propose,
    Prevote,
    Precommit,
    /// The height is still undecided. This is the only timer that outlasts a round.
    Status,
}

const TIMEOUTS: [(Timer, TimeoutKind, &str); 3] = [
    (Timer::Propose, TimeoutKind::Propose, "propose"),
    (Timer::Prevote, TimeoutKind::Prevote, "prevote"),
    (Timer::Precommit, TimeoutKind::Precommit, "precommit"),
];

/// An effect that must wait until the log is durable.
enum Outgoing {
    Broadcast(Message),
    Report(&'static str, Height, Round, i64),
}

pub struct Server {
    key: Key,
    driver: Driver<Chain>,
    /// The certificates of the heights 1, 2 and so on.
    decided: Vec<CommitCertificate<Chain>>,
    /// The number of decisions that are durable, and that the checks have therefore seen.
    pub reported: usize,
    pub heights: usize,
    timers: BTreeMap<Timer, Duration>,
    /// One JSON line for each decision, and then one for each input of the current height. The
    /// driver is deterministic, so a replay restores its locks and its votes.
    log: Vec<u8>,
    outbox: Vec<Outgoing>,
}

fn halt(process: &mut Process<Server>, error: &Error) {
    process.halt(1, &format!("cannot write the log: {error}"));
}

impl Server {
    fn finished(&self) -> bool {
        self.decided.len() >= self.heights
    }

    fn proposer(&self, round: Round) -> Validator {
        *self.driver.validator_set().proposer(self.driver.height(), round)
    }

    fn append(&mut self, entry: &Value) {
        serde_json::to_writer(&mut self.log, entry).expect("the log is in memory");
        self.log.push(b'\n');
    }

    fn start_height(&mut self, process: &mut Process<Self>) {
        self.timers.clear();
        self.log.clear();
        for certificate in self.decided.clone() {
            self.append(&json!({"decided": Message::Decision(certificate).encode()}));
        }
        let height = Height(self.decided.len() as u64 + 1);
        self.driver.move_to_height(height, self.driver.validator_set().clone());
        if self.finished() {
            return process.state("finished");
        }
        self.set_timer(process, Timer::Status);
        self.start_round(process, Round::ZERO);
    }

    fn start_round(&mut self, process: &mut Process<Self>, round: Round) {
        self.timers.retain(|timer, _| *timer == Timer::Status);
        let proposer = self.proposer(round);
        process.state(if proposer == self.key.0 { "proposing" } else { "voting" });
        self.apply(process, Input::NewRound(self.driver.height(), round, proposer));
    }

    /// Timeouts are at least 1 ms, and grow with the round. Round 0 begins with the pause between
    /// two blocks. A timer that is already running keeps its deadline.
    fn set_timer(&mut self, process: &Process<Self>, timer: Timer) {
        let round = self.driver.round().as_u32().unwrap_or(0);
        let positive = |option| process.options().time(option).max(Duration::from_millis(1));
        let timeout = positive("timeout") * (2 + round) / 2;
        let pause = if round == 0 { process.options().time("interval") } else { Duration::ZERO };
        let delay = match timer {
            Timer::Block => pause,
            Timer::Propose => pause + timeout,
            Timer::Prevote | Timer::Precommit => timeout,
            Timer::Status => pause + positive("gossip"),
        };
        self.timers.entry(timer).or_insert(process.now() + delay);
    }

    fn apply(&mut self, process: &mut Process<Self>, input: Input<Chain>) {
        let outputs = self.driver.process(input).expect("the driver rejects an input");
        for output in outputs {
            match output {
                Output::NewRound(_, round) => self.start_round(process, round),
                Output::GetValue(..) => self.set_timer(process, Timer::Block),
                Output::ScheduleTimeout(timeout) => {
                    if let Some((timer, ..)) = TIMEOUTS.iter().find(|it| it.1 == timeout.kind) {
                        self.set_timer(process, *timer);
                    }
                }
                Output::Propose(proposal) => self.propose(process, proposal),
                Output::Vote(vote) => self.vote(process, self.key.sign_vote(vote)),
                // `end_step` finds the decision, when the driver has no more outputs for the height.
                Output::Decide(..) => {}
            }
        }
    }

    fn propose(&mut self, process: &mut Process<Self>, proposal: Proposal) {
        let Proposal { height, round, value, pol_round, .. } = proposal;
        let signed = self.key.sign_proposal(proposal);
        self.outbox.push(Outgoing::Report("proposed", height, round, value.0 as i64));
        self.outbox.push(Outgoing::Broadcast(Message::Proposal(signed.clone())));
        self.outbox.extend(self.polka(pol_round).map(Outgoing::Broadcast));
        self.receive(process, Message::Proposal(signed));
    }

    fn vote(&mut self, process: &mut Process<Self>, vote: SignedVote<Chain>) {
        let name = if vote.kind == VoteType::Prevote { "prevoted" } else { "precommitted" };
        self.outbox.push(Outgoing::Report(name, vote.height, vote.round, value_number(vote.value)));
        self.outbox.push(Outgoing::Broadcast(Message::Vote(vote.clone())));
        let locks = vote.kind == VoteType::Precommit && vote.value != NilOrVal::Nil;
        if locks && vote.round >= ANNOUNCE_LOCK_ROUND {
            let reasons = self.proposals(vote.round).into_iter().chain(self.polka(vote.round));
            self.outbox.extend(reasons.map(Outgoing::Broadcast));
        }
        self.apply(process, Input::Vote(vote));
    }

    /// Gives a message of the current height to the driver, if the message is authentic.
    fn receive(&mut self, process: &mut Process<Self>, message: Message) {
        let (key, validators) = (self.key, self.driver.validator_set());
        let thresholds = ThresholdParams::default();
        match message {
            Message::Proposal(it) => {
                if it.signer == self.proposer(it.round)
                    && key.verify_signed_proposal(&it, &it.signature, &it.signer)
                {
                    let validity = Validity::from_bool(it.value.is_valid_at(it.height));
                    self.apply(process, Input::Proposal(it, validity));
                }
            }
            Message::Vote(vote) => {
                if validators.get_by_address(&vote.signer).is_some()
                    && key.verify_signed_vote(&vote, &vote.signature, &vote.signer)
                {
                    let (signer, known) = (vote.signer, self.evidence(vote.signer).len());
                    self.apply(process, Input::Vote(vote));
                    if self.evidence(signer).len() > known {
                        self.accuse(process, signer);
                    }
                }
            }
            Message::Votes(_, _, votes) => {
                votes.into_iter().for_each(|vote| self.receive(process, Message::Vote(vote)));
            }
            Message::Polka(polka) => {
                if key.verify_polka_certificate(&Chain, &polka, validators, thresholds).is_ok() {
                    self.apply(process, Input::PolkaCertificate(polka));
                }
            }
            Message::Decision(commit) => {
                if key.verify_commit_certificate(&Chain, &commit, validators, thresholds).is_ok() {
                    self.sync(process, commit);
                }
            }
            Message::Status(..) => {}
        }
    }

    /// The pairs of conflicting votes that the library has from a validator at this height.
    fn evidence(&self, signer: Validator) -> &[(SignedVote<Chain>, SignedVote<Chain>)] {
        self.driver.votes().evidence().get(&signer).map_or(&[], Vec::as_slice)
    }

    /// Reports how often the library has stored the latest of those pairs.
    fn accuse(&self, process: &mut Process<Self>, signer: Validator) {
        if process.options().text("evidence") == "on" {
            let pairs = self.evidence(signer);
            let copies = pairs.iter().filter(|pair| Some(*pair) == pairs.last()).count() as i64;
            let (height, validator) = (self.driver.height().0 as i64, signer.0 as i64);
            let fields = [("height", height), ("validator", validator), ("copies", copies)];
            process.trace("accused", &fields);
        }
    }

    /// The driver decides only on a proposal. The certificate stands in for its signature.
    fn sync(&mut self, process: &mut Process<Self>, commit: CommitCertificate<Chain>) {
        let CommitCertificate { height, round, value_id: value, .. } = commit;
        self.apply(process, Input::CommitCertificate(commit));
        let signer = self.proposer(round);
        let proposal = Proposal { height, round, value, pol_round: Round::Nil, signer };
        let validity = Validity::from_bool(value.is_valid_at(height));
        self.apply(process, Input::Proposal(SignedMessage::new(proposal, 0), validity));
    }

    /// Applies an entry of the log, both when it is new and when it is replayed.
    fn perform(&mut self, process: &mut Process<Self>, entry: &Value) {
        self.append(entry);
        let round = self.driver.round();
        if let Some(message) = Message::decode(&entry["received"]) {
            self.receive(process, message);
        } else if let Some(block) = entry["built"].as_u64() {
            self.timers.remove(&Timer::Block);
            self.apply(process, Input::ProposeValue(round, Block(block)));
        } else if let Some((timer, kind, _)) = TIMEOUTS.iter().find(|it| entry["timeout"] == it.2) {
            self.timers.remove(timer);
            self.apply(process, Input::TimeoutElapsed(Timeout::new(round, *kind)));
        }
    }

    fn signed_votes(&self, round: Round) -> Vec<SignedVote<Chain>> {
        let votes = self.driver.votes().per_round(round).into_iter();
        votes.flat_map(|votes| votes.received_votes()).cloned().collect()
    }

    fn proposals(&self, round: Round) -> Vec<Message> {
        let proposals = self.driver.proposals_and_validities_for_round(round).iter();
        proposals.map(|(proposal, _)| Message::Proposal(proposal.clone())).collect()
    }

    fn polka(&self, round: Round) -> Option<Message> {
        let polka = self.driver.polka_certificates().iter().find(|polka| polka.round == round);
        polka.cloned().map(Message::Polka)
    }

    /// Returns the messages that help a validator to leave this height and round.
    fn gossip(&self, height: Height, round: Round) -> Vec<Message> {
        if let Some(commit) = self.decided.iter().find(|commit| commit.height == height) {
            return vec![Message::Decision(commit.clone())];
        }
        let own = self.driver.round();
        if height != self.driver.height() || round > own {
            return Vec::new();
        }
        // The votes of the current round, or of the one before it, have led this validator here.
        let before = Round::from(own.as_i64() - 1);
        let mut messages = if round == own { self.proposals(own) } else { Vec::new() };
        for round in [before, own].into_iter().filter(|it| *it >= round) {
            let votes = self.signed_votes(round);
            if !votes.is_empty() {
                messages.push(Message::Votes(height, round, votes));
            }
        }
        messages
    }

    fn status(&self) -> Message {
        Message::Status(self.driver.height(), self.driver.round())
    }

    /// Moves on after a decision, and makes the log durable before anything signed leaves.
    fn end_step(&mut self, process: &mut Process<Self>) {
        if let Some((round, block)) = self.driver.decided_value() {
            let height = self.driver.height();
            let own = || CommitCertificate::new(height, round, block, self.signed_votes(round));
            let commit = self.driver.commit_certificate(round, block).cloned().unwrap_or_else(own);
            self.decided.push(commit);
            self.outbox.push(Outgoing::Report("decided", height, round, block.0 as i64));
            self.start_height(process);
        }
        if self.outbox.iter().any(|it| matches!(it, Outgoing::Report(..))) {
            let write = process.write(LOG, self.log.clone());
            let count = self.decided.len();
            if count > self.reported {
                write.then(move |server, process, result| match result {
                    Ok(()) => server.reported = count,
                    Err(error) => halt(process, &error),
                });
            }
        }
        for outgoing in mem::take(&mut self.outbox) {
            match outgoing {
                Outgoing::Broadcast(message) => {
                    let json = message.encode();
                    for peer in (1..=process.nodes()).filter(|peer| *peer != self.key.0.0) {
                        process.send(&process.name_of(peer), json.clone());
                    }
                }
                Outgoing::Report(name, height, round, value) => {
                    let (height, round) = (height.0 as i64, round.as_i64());
                    process.trace(name, &[("height", height), ("round", round), ("value", value)]);
                }
            }
        }
        process.wake_at(self.timers.values().min().copied());
    }
}

impl Node for Server {
    fn start(process: &mut Process<Self>) -> Self {
        #[cfg(feature = "planted")]
        malachite_types::planted::select(process.options().text("bug"));
        let (own, validators) = (Validator(process.number()), Validators::new(process.nodes()));
        let lines = serde_json::Deserializer::from_slice(process.file(LOG).unwrap_or_default());
        let entries: Vec<Value> = lines.into_iter().map_while(Result::ok).collect();
        let decided = entries.iter().map_while(|entry| match Message::decode(&entry["decided"]) {
            Some(Message::Decision(commit)) => Some(commit),
            _ => None,
        });
        let mut server = Self {
            key: Key(own),
            driver: Driver::new(Chain, Height(1), validators, own, ThresholdParams::default()),
            decided: decided.collect(),
            reported: 0,
            heights: process.options().int("heights").max(0) as usize,
            timers: BTreeMap::new(),
            log: Vec::new(),
            outbox: Vec::new(),
        };
        server.start_height(process);
        for entry in &entries[server.decided.len()..] {
            server.perform(process, entry);
        }
        // The peers request what they lack. The checks see the reports again, because a crash can
        // lie between a write and its reports.
        server.outbox.retain(|it| matches!(it, Outgoing::Report(..)));
        if let Some(last) = server.decided.last() {
            let block = last.value_id.0 as i64;
            server.outbox.insert(0, Outgoing::Report("decided", last.height, last.round, block));
        }
        server.end_step(process);
        server
    }

    fn wake(&mut self, process: &mut Process<Self>) {
        let now = process.now();
        while let Some((&timer, _)) = self.timers.iter().find(|(_, time)| **time <= now) {
            self.timers.remove(&timer);
            if let Some((.., name)) = TIMEOUTS.iter().find(|it| it.0 == timer) {
                self.perform(process, &json!({"timeout": name}));
            } else if timer == Timer::Block {
                let first = self.driver.height().0 * Block::PER_HEIGHT;
                let block = first + process.random().below(Block::PER_HEIGHT);
                self.perform(process, &json!({"built": block}));
            } else {
                self.outbox.push(Outgoing::Broadcast(self.status()));
                self.set_timer(process, Timer::Status);
            }
        }
        self.end_step(process);
    }

    fn message(&mut self, process: &mut Process<Self>, from: &str, json: Value) {
        let Some(message) = Message::decode(&json) else { return };
        let (height, round) = message.place();
        if let Message::Status(..) = message {
            for message in self.gossip(height, round) {
                process.send(from, message.encode());
            }
        } else if height == self.driver.height() && !self.finished() {
            self.perform(process, &json!({"received": json}));
            self.end_step(process);
            let synced = matches!(message, Message::Decision(_)) && self.driver.height() > height;
            if synced && !self.finished() {
                process.send(from, self.status().encode());
            }
        }
    }

    fn event(&mut self, process: &mut Process<Self>, event: Event) {
        if let Event::Done { result: Err(error), .. } = event {
            halt(process, &error);
        }
    }

    fn look(&self, look: &mut Look) {
        let state = self.driver.round_state();
        look.field("round", "height", state.height);
        look.field("round", "round", state.round);
        look.field("round", "step", format!("{:?}", state.step));
        for (name, block) in [("locked", &state.locked), ("valid", &state.valid)] {
            let text = block.as_ref().map(|it| format!("{} in round {}", it.value, it.round));
            look.field("round", name, text.as_deref().unwrap_or("none"));
        }
        for commit in &self.decided {
            look.field("decided", &format!("height {}", commit.height), commit.value_id);
        }
    }
}
