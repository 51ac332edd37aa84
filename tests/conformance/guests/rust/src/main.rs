//! The conformance guest in Rust. ../../python/conform.py specifies it.

use std::collections::{BTreeMap, HashSet};
use std::env;
use std::time::{Duration, UNIX_EPOCH};

use terrarium_sim::{
    Checks, Client, Conn, Error, Event, Fields, Folder, Guest, Look, Node, Observation, Op, Packet,
    Param, Process, Query, Reply, Request, Service, ServiceKind, Value, Verb, Verdict, Violation,
    json,
};

const FOLDERS: [Folder; 3] = [Folder::Data, Folder::Log, Folder::Conf];

fn pattern(offset: i64, size: i64) -> Vec<u8> {
    (offset..offset + size).map(|at| (at + at / 256) as u8).collect()
}

fn checksum(bytes: &[u8], sum: i64) -> i64 {
    bytes.iter().fold(sum, |sum, &byte| (sum * 31 + i64::from(byte)) % 1_000_000_007)
}

fn text_of(error: Option<Error>) -> String {
    error.map(|error| error.to_string()).unwrap_or_default()
}

#[derive(Default)]
struct Conform {
    value: i64,
    text: String,
    conn: u32,
    listeners: u32,
    dials: u32,
    size: i64,
    sum: i64,
    written: i64,
    deadline: Duration,
    store: BTreeMap<String, i64>,
    log: Vec<i64>,
}

fn file_verb(process: &mut Process<Conform>, client: Client, verb: &str, params: &Fields) {
    let folder = FOLDERS.into_iter().find(|folder| folder.name() == params.text("folder"));
    let file = folder.unwrap().file(params.text("file"));
    let count = |name| params.int(name) as u64;
    let appended = || pattern(params.int("offset"), params.int("size"));
    let finish = move |_: &mut _, process: &mut Process<_>, result| match result {
        Ok(()) => process.answer(client, ""),
        Err(error) => process.fail(client, &text_of(Some(error))),
    };
    match verb {
        "freplace" => {
            process.write(file, pattern(0, params.int("size"))).then(finish);
            process.trace("replaced", &[]);
        }
        "fappend" => process.append(file, count("offset"), appended()).then(finish),
        "fscribble" => {
            process.append(file, count("offset"), appended());
            process.answer(client, "");
        }
        "fsync" => process.sync(file).then(finish),
        "ftruncate" => process.truncate(file, count("size")).then(finish),
        "frename" => process.rename(file, params.text("to")).then(finish),
        "fremove" => process.remove(file).then(finish),
        _ => process.read(file, count("offset"), count("size")).then(move |_, process, result| {
            match result {
                Ok(bytes) => {
                    let text = format!("size={} sum={}", bytes.len(), checksum(&bytes, 0));
                    process.answer(client, &text);
                }
                Err(error) => process.fail(client, &error.to_string()),
            }
        }),
    }
}

impl Conform {
    /// Runs a verb that succeeds without a text.
    fn plain_verb(&mut self, process: &mut Process<Self>, verb: &str, params: &Fields) {
        let conn = Conn(self.conn);
        match verb {
            "note" => {
                let (number, text) = (params.int("number"), params.text("text"));
                let message = json!({"type": "NOTE", "number": number, "text": text});
                process.send(params.text("to"), message);
            }
            "blob" => {
                let bytes = pattern(0, params.int("size"));
                process.packet(params.text("to"), "BLOB", &[("term", params.int("term"))], bytes);
            }
            "listen" => {
                self.listeners += 1;
                process.listen(self.listeners, params.text("address"));
            }
            "dial" => {
                self.dials += 1;
                process.dial(Conn(self.dials), params.text("address"), Some(params.time("limit")));
            }
            "stream" => {
                process.write_to(conn, pattern(self.written, params.int("size")));
                self.written += params.int("size");
            }
            "throttle" => process.throttle(conn, params.text("how") == "stop"),
            "drain" => process.notify_drained(conn),
            "hangup" if params.text("how") == "reset" => process.reset(conn),
            "hangup" => process.close(conn),
            "assign" => {
                self.value = params.int("number");
                process.state(if self.value == 0 { "zero" } else { "set" });
                process.trace_text("assigned", &[("number", self.value)], "by verb");
            }
            _ if params.text("where") == "own" => panic!("boom"), // explode own
            _ => _ = process.buggify("undeclared"),               // explode sdk
        }
    }
}

impl Node for Conform {
    fn start(process: &mut Process<Self>) -> Self {
        let mut files = process.files().to_vec();
        files.sort_by_key(|file| (file.folder, file.name.clone()));
        for file in files {
            let (size, sum) = (file.bytes.len() as i64, checksum(&file.bytes, 0));
            let fields = [("folder", file.folder as i64), ("size", size), ("sum", sum)];
            process.trace_text("file", &fields, &file.name);
        }
        Self::default()
    }

    fn ask(&mut self, process: &mut Process<Self>, client: Client, verb: &str, params: &Fields) {
        let text = match verb {
            _ if verb.starts_with('f') => return file_verb(process, client, verb, params),
            "quit" => return process.halt(params.int("code") as u32, params.text("why")),
            "echo" => match params.text("fate") {
                "failed" => return process.fail(client, params.text("text")),
                "unknown" => return process.lose(client, params.text("text")),
                _ => params.text("text").to_owned(),
            },
            "sleep" => {
                self.deadline = process.now() + params.time("time");
                process.wake_after(params.time("time"));
                let wall = process.wall().duration_since(UNIX_EPOCH).unwrap();
                format!("now={} wall={}", process.now().as_micros(), wall.as_millis())
            }
            "garble" => {
                // A str is always valid, so the replacement happens before the SDK sees the text.
                let text = String::from_utf8_lossy(b"a\xffb").into_owned();
                process.trace_text("garbled", &[], &text);
                text
            }
            "roll" => {
                let rolls = (0..params.int("count")).map(|_| process.buggify("rare"));
                rolls.map(|taken| if taken { '1' } else { '0' }).collect()
            }
            "dice" => {
                let order: String = ('a'..='h').collect::<HashSet<_>>().into_iter().collect();
                format!("{} {order}", process.random().below(1_000_000))
            }
            _ => {
                self.plain_verb(process, verb, params);
                String::new()
            }
        };
        process.answer(client, &text);
    }

    fn wake(&mut self, process: &mut Process<Self>) {
        process.trace("woke", &[("late", (process.now() - self.deadline).as_micros() as i64)]);
    }

    fn message(&mut self, process: &mut Process<Self>, from: &str, message: Value) {
        self.text = message["text"].as_str().unwrap().to_owned();
        let text = format!("{} from {from} {}", message["type"].as_str().unwrap(), self.text);
        process.trace_text("noted", &[("number", message["number"].as_i64().unwrap())], &text);
    }

    fn packet(&mut self, process: &mut Process<Self>, packet: Packet) {
        let (size, sum) = (packet.bytes.len() as i64, checksum(&packet.bytes, 0));
        let fields = [("term", packet.fields.int("term")), ("size", size), ("sum", sum)];
        process.trace_text("unpacked", &fields, &format!("{} from {}", packet.kind, packet.from));
    }

    fn event(&mut self, process: &mut Process<Self>, event: Event) {
        match event {
            Event::Done { result, .. } => {
                process.trace_text("unclaimed", &[], &text_of(result.err()));
            }
            Event::Listening { result, .. } => {
                process.trace_text("listening", &[], &text_of(result.err()));
            }
            Event::Opened { conn, listener, peer } => {
                (self.conn, self.size, self.sum, self.written) = (conn.0, 0, 0, 0);
                process.trace_text("opened", &[("accepted", listener.is_some().into())], &peer);
            }
            Event::Bytes { bytes, .. } => {
                self.size += bytes.len() as i64;
                self.sum = checksum(&bytes, self.sum);
                process.trace("received", &[("size", self.size), ("sum", self.sum)]);
            }
            Event::Drained { .. } => process.trace("drained", &[]),
            Event::Closed { error, .. } => process.trace_text("closed", &[], &text_of(error)),
            _ => {}
        }
    }

    fn request(&mut self, process: &mut Process<Self>, request: Request) {
        process.probe("request");
        let reads = matches!(request.op, Op::Get { .. } | Op::Read);
        let serves = process.number() == 1 || (reads && process.options().text("bug") == "stale");
        let reply = match request.op {
            _ if !serves => Reply::Failed { leader: Some(process.name_of(1)) },
            Op::Get { key } => Reply::Value(*self.store.entry(key).or_default()),
            Op::Put { key, value } => {
                self.store.insert(key, value);
                if value == 13 { Reply::Unknown } else { Reply::Ok }
            }
            Op::Cas { key, expected, value } => {
                let stored = self.store.entry(key).or_default();
                let previous = *stored;
                if previous == expected {
                    *stored = value;
                }
                Reply::Value(previous)
            }
            Op::Append { value } => {
                self.log.push(value);
                Reply::Value(self.log.len() as i64 - 1)
            }
            _ => Reply::Values(self.log.clone()),
        };
        process.reply(&request.client, request.id, reply);
    }

    fn look(&self, look: &mut Look) {
        look.field("node", "value", self.value);
        look.field("node", "text", &self.text);
    }
}

struct Limits {
    starts: i64,
    crashes: i64,
    crashes_max: i64,
}

impl Checks for Limits {
    fn saw(&mut self, event: &Observation) -> Result<(), Violation> {
        match event.name.as_str() {
            "start" => self.starts += 1,
            "crash" => self.crashes += 1,
            "assigned" if event.fields.int("number") == 666 => {
                let (process, text, now) = (&event.process, &event.text, event.now.as_micros());
                let why = format!("{process} was assigned 666 {text} at {now} µs");
                return Err(Violation::new("harmless", why));
            }
            "end" if self.crashes > self.crashes_max => {
                let why = format!("{} starts and {} crashes", self.starts, self.crashes);
                return Err(Violation::new("few-crashes", why));
            }
            _ => {}
        }
        Ok(())
    }
}

fn equal(query: &Query<'_, Conform>) -> Verdict {
    let other = query.nodes.iter().find(|(_, node)| node.value != query.params.int("number"));
    match (other, query.nodes.last()) {
        (Some((name, node)), _) => Verdict::unmet(format!("{name} has {}", node.value)),
        (None, Some((name, _))) => Verdict::holds().process(name),
        (None, None) => Verdict::holds(),
    }
}

/// Declares a verb from its name and the names of its parameters. `name=a|b` is a choice.
fn verb(declaration: &str) -> Verb {
    let mut words = declaration.split(' ');
    let name = words.next().unwrap();
    Verb::new(name, name).params(words.map(|word| match word.split_once('=') {
        Some((name, choices)) => Param::choice(name, &choices.split('|').collect::<Vec<_>>()),
        None => match word {
            "folder" => Param::choice(word, &FOLDERS.map(Folder::name)).optional().default("data"),
            "file" | "to" | "address" => Param::word(word),
            "text" | "why" => Param::text(word),
            "limit" | "time" => Param::time(word),
            _ => Param::number(word),
        },
    }))
}

const VERBS: [&str; 24] = [
    "freplace file size folder",
    "fappend file offset size folder",
    "fscribble file offset size folder",
    "fsync file folder",
    "ftruncate file size folder",
    "frename file to folder",
    "fremove file folder",
    "fread file offset size folder",
    "note to number text",
    "blob to term size",
    "listen address",
    "dial address limit",
    "stream size",
    "throttle how=stop|go",
    "drain",
    "hangup how=orderly|reset",
    "sleep time",
    "quit code why",
    "assign number",
    "echo fate=ok|failed|unknown text",
    "garble",
    "roll count",
    "dice",
    "explode where=own|sdk",
];

fn main() {
    let log = env::var("CONFORM_SERVICE").is_ok_and(|kind| kind == "log");
    let checks = [
        ("harmless", "no process is assigned 666"),
        ("few-crashes", "the crashes do not exceed the option crashes"),
    ];
    let help = "every running process has the value {number}";
    let guest = VERBS.into_iter().map(verb).fold(Guest::new("conform", "n"), Guest::verb);
    guest
        .summary("exercises every operation of an SDK")
        .option(Param::number("crashes").default("100"))
        .option(Param::planted("bug", &["stale"]))
        .resign(|query, mut note| {
            let (number, faulty) = (&note["number"], query.faulty.join("+"));
            let text = format!("NOTE {number} of {} for {} by {faulty}", query.from, query.to);
            note["text"] = text.into();
            Some(note)
        })
        .resign_packet(|_, blob| {
            Some(pattern(0, blob.bytes.len() as i64 + blob.fields.int("term")))
        })
        .message("NOTE", &["number"])
        .message("BLOB", &["term"])
        .trace("file", &["folder", "size", "sum"])
        .trace("replaced", &[])
        .trace("unclaimed", &[])
        .trace("noted", &["number"])
        .trace("unpacked", &["term", "size", "sum"])
        .trace("listening", &[])
        .trace("opened", &["accepted"])
        .trace("received", &["size", "sum"])
        .trace("drained", &[])
        .trace("closed", &[])
        .trace("woke", &["late"])
        .trace("assigned", &["number"])
        .trace("garbled", &[])
        .states(&["zero", "set"])
        .role("setter", "set")
        .checks(&checks, |options| Limits {
            starts: 0,
            crashes: 0,
            crashes_max: options.int("crashes"),
        })
        .condition("equal", help, [Param::number("number")], equal)
        .probes(&["request", "never reached"])
        .buggify(&["rare", "unused"])
        .looks()
        .service(Service::new(if log { ServiceKind::Log } else { ServiceKind::Kv }))
        .run()
}
