//! The description of a protocol, which becomes the program's first line.

use std::collections::BTreeMap;

use serde_json::{Value, json};

use crate::resign::Signers;
use crate::wire::{Item, Object};
use crate::{Checks, Fields, Node, Packet, Param, Query, Resign, Service, Verb, Verdict, launch};

pub(crate) type MakeChecks = Box<dyn Fn(&Fields) -> Box<dyn Checks> + Send>;
pub(crate) type Condition<N> = Box<dyn Fn(&Query<'_, N>) -> Verdict + Send>;

/// A protocol under test, whose processes are nodes of type `N`.
#[must_use = "a guest does nothing until Guest::run is called"]
pub struct Guest<N> {
    about: Object,
    pub(crate) prefix: String,
    pub(crate) sites: Vec<String>,
    pub(crate) checks: Option<MakeChecks>,
    pub(crate) conditions: BTreeMap<String, Condition<N>>,
    pub(crate) signers: Signers,
}

impl<N: Node> Guest<N> {
    /// `name` is the protocol's name in the `cluster` line. `prefix` begins the names of its
    /// processes: `l` gives l1, l2 and so on.
    pub fn new(name: &str, prefix: &str) -> Self {
        let about = Object::of("version", 1_i64).with("guest", name).with("processes", prefix);
        Self {
            about: about.with("framings", json!(["binary"])),
            prefix: prefix.to_owned(),
            sites: Vec::new(),
            checks: None,
            conditions: BTreeMap::new(),
            signers: Signers::default(),
        }
    }

    fn set(mut self, member: &'static str, value: impl Into<Item>) -> Self {
        self.about.take(member);
        self.about.push(member, value);
        self
    }

    fn extend<T: Into<Item>>(
        mut self,
        list: &'static str,
        items: impl IntoIterator<Item = T>,
    ) -> Self {
        let mut all = self.about.take_list(list);
        all.extend(items.into_iter().map(Into::into));
        self.set(list, all)
    }

    /// Tables keep the order of the declarations, which numbers their entries in the simulator.
    #[track_caller]
    fn insert(mut self, table: &'static str, name: &str, value: Value) -> Self {
        let mut all = match self.about.take(table) {
            Some(Item::Object(all)) => all,
            _ => Object::default(),
        };
        assert!(all.get(name).is_none(), "{name:?} is declared twice in the guest's {table}");
        all.push(name.to_owned(), value);
        self.set(table, all)
    }

    /// Describes the protocol in one sentence.
    pub fn summary(self, text: &str) -> Self {
        self.set("summary", text)
    }

    /// Declares an option of the `cluster` line. The option `nodes` always exists.
    pub fn option(self, option: Param) -> Self {
        self.extend("options", [option.0])
    }

    /// Declares an operation for [`Node::ask`].
    #[track_caller]
    pub fn verb(self, verb: Verb) -> Self {
        self.insert("verbs", &verb.name, verb.about)
    }

    /// Declares a type of message or packet, with up to eight numeric fields. Traces show them, and
    /// lines such as `on any sends GRANT` can wait for them.
    #[track_caller]
    pub fn message(self, kind: &str, fields: &[&str]) -> Self {
        self.insert("messages", kind, json!(fields))
    }

    /// Declares a trace event, with up to three numeric fields.
    #[track_caller]
    pub fn trace(self, name: &str, fields: &[&str]) -> Self {
        self.insert("traces", name, json!(fields))
    }

    /// Declares the states of a process. The first one is the initial state.
    pub fn states(self, states: &[&str]) -> Self {
        self.extend("states", states.iter().copied())
    }

    /// Declares a word that selects the processes in a state.
    #[track_caller]
    pub fn role(self, name: &str, state: &str) -> Self {
        self.insert("roles", name, json!(state))
    }

    /// Declares the invariants, each with a name and a one-sentence guarantee. `make` receives the
    /// options of the cluster and creates the value that checks them, once for each world.
    #[track_caller]
    pub fn checks<C: Checks + 'static>(
        mut self,
        guarantees: &[(&str, &str)],
        make: impl Fn(&Fields) -> C + Send + 'static,
    ) -> Self {
        assert!(!guarantees.is_empty(), "Guest::checks needs the name of at least one check");
        assert!(self.checks.is_none(), "Guest::checks is called twice; pass all checks at once");
        self.checks = Some(Box::new(move |options| Box::new(make(options))));
        for (name, guarantee) in guarantees {
            self = self.insert("checks", name, json!(guarantee));
        }
        self
    }

    /// Declares a condition for lines such as `within 5s expect NAME`. `test` must not change the
    /// nodes.
    #[track_caller]
    pub fn condition(
        mut self,
        name: &str,
        help: &str,
        params: impl IntoIterator<Item = Param>,
        test: impl Fn(&Query<'_, N>) -> Verdict + Send + 'static,
    ) -> Self {
        let params: Value = params.into_iter().map(|param| param.0).collect();
        self.conditions.insert(name.to_owned(), Box::new(test));
        self.insert("conditions", name, json!({"help": help, "params": params}))
    }

    /// Declares the names for [`Process::probe`](crate::Process::probe). The simulator counts the
    /// worlds that reach each of them.
    pub fn probes(self, names: &[&str]) -> Self {
        self.extend("probes", names.iter().copied())
    }

    /// Declares the sites for [`Process::buggify`](crate::Process::buggify).
    pub fn buggify(mut self, sites: &[&str]) -> Self {
        self.sites.extend(sites.iter().map(|&site| site.to_owned()));
        self.extend("buggify", sites.iter().copied())
    }

    /// Declares that the node implements [`Node::look`].
    pub fn looks(self) -> Self {
        self.set("looks", true)
    }

    /// Declares that the node implements a service in [`Node::request`].
    pub fn service(self, service: Service) -> Self {
        self.set("service", service.0)
    }

    /// Declares how the protocol deals with Byzantine nodes, as in
    /// `json!({"tolerates": "third", "round": "view"})`. Terrarium's `docs/byzantine/faults.md` lists the members.
    /// The simulator receives them as they are, and rejects those that it does not know.
    #[track_caller]
    pub fn byzantine(mut self, members: Value) -> Self {
        let Value::Object(members) = members else {
            panic!("Guest::byzantine needs a JSON object, but received {members}");
        };
        let mut all = self.about.take_json("byzantine");
        if all.is_null() {
            all = json!({});
        }
        for (name, value) in members {
            all[name] = value;
        }
        self.set("byzantine", all)
    }

    /// Lets faulty nodes sign a message again after the simulator has altered it. `sign` must
    /// renew the signatures of the nodes in [`Resign::faulty`], and no others. It returns the
    /// message to send, or `None` to send the altered message as it is.
    pub fn resign(
        mut self,
        sign: impl Fn(&Resign<'_>, Value) -> Option<Value> + Send + 'static,
    ) -> Self {
        self.signers.message = Some(Box::new(sign));
        self.byzantine(json!({"resigns": true}))
    }

    /// Like [`Guest::resign`], for packets. The packet has the altered fields and the original
    /// bytes. `sign` returns the bytes with those fields encoded in them and signed.
    pub fn resign_packet(
        mut self,
        sign: impl Fn(&Resign<'_>, Packet) -> Option<Vec<u8>> + Send + 'static,
    ) -> Self {
        self.signers.packet = Some(Box::new(sign));
        self.byzantine(json!({"resigns": true}))
    }

    /// Adds lines to the template for random worlds, which Terrarium's `docs/your-system/protocols.md` describes.
    pub fn worlds(self, lines: &[&str]) -> Self {
        self.extend("worlds", lines.iter().copied())
    }

    /// Runs the protocol, and then exits.
    ///
    /// With command-line arguments, the program runs `terrarium sim` on itself. It looks for
    /// `terrarium` in the environment variable `TERRARIUM`, and then on `PATH`. Without arguments,
    /// it serves the simulator on standard input and output. Its own output then goes to standard
    /// error, so call this function before printing anything.
    pub fn run(mut self) -> ! {
        let about = std::mem::take(&mut self.about);
        launch::run(about, self)
    }
}
