//! Test a distributed protocol that is written in Rust with Terrarium's deterministic simulator.
//!
//! Implement the protocol as a [`Node`], describe it in a [`Guest`], and call [`Guest::run`]. The
//! simulator calls the node's methods to deliver inputs. The node gets its time, random numbers and
//! files from its [`Process`], and produces effects through it. A *world* is one simulated run,
//! with its cluster, workload and faults. A *guest* is a protocol under test.
//!
//! ```no_run
//! use terrarium_sim::{Guest, Node, Process, Value, json};
//!
//! struct Greeter;
//!
//! impl Node for Greeter {
//!     fn start(process: &mut Process<Self>) -> Self {
//!         process.send("g1", json!({"type": "HELLO"}));
//!         Greeter
//!     }
//!
//!     fn message(&mut self, process: &mut Process<Self>, from: &str, _message: Value) {
//!         process.trace_text("greeted", &[], from);
//!     }
//! }
//!
//! Guest::<Greeter>::new("greeter", "g").message("HELLO", &[]).trace("greeted", &[]).run()
//! ```
//!
//! These two commands are then equivalent:
//!
//! ```text
//! cargo run -- run scenarios/first.scn
//! terrarium sim run --guest target/debug/greeter scenarios/first.scn
//! ```
//!
//! The crate's `README.md` lists the sources of nondeterminism that the crate removes, and those
//! that a protocol must avoid. Terrarium's `sdk/pipe.md` describes how the crate
//! communicates with the simulator.

mod checks;
mod connections;
mod fields;
mod files;
mod guest;
mod isolation;
mod launch;
mod node;
mod panics;
mod param;
mod process;
mod random;
mod resign;
mod service;
mod step;
mod threads;
mod wire;
mod world;

pub use checks::{Checks, Observation, Query, Verdict, Violation};
pub use connections::Conn;
pub use fields::Fields;
pub use files::{Completion, File, FileName, Folder};
pub use guest::Guest;
pub use node::{Error, Event, Look, Node, Packet};
pub use param::{Param, Verb};
pub use process::{Client, Process};
pub use random::Random;
pub use resign::Resign;
pub use serde_json::{self, Value, json};
pub use service::{Op, Reply, Request, Service, ServiceKind};
