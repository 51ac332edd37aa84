//! A sharded key-value server. Each node stores its own keys, and forwards the other requests.
//!
//! usage: server DIRECTORY NAME PEERS. client.c describes the protocol.
use std::collections::BTreeMap;
use std::fs::{self, File};
use std::io::{BufRead, BufReader, ErrorKind, Result, Write};
use std::net::{TcpListener, TcpStream, ToSocketAddrs};
use std::sync::atomic::{AtomicUsize, Ordering::SeqCst};
use std::sync::Mutex;
use std::time::Duration;
use std::{env, process, thread};

const TIMEOUT: Duration = Duration::from_millis(300);
const RETRIES: usize = 8;
const REQUESTS_MAX: usize = 12;
const NO_EFFECT: &str = "11 0\n";
const UNKNOWN: &str = "13 0\n";

type Values = BTreeMap<String, String>;
type Connection = BufReader<TcpStream>;

fn or_exit<T>(result: Result<T>) -> T {
    result.unwrap_or_else(|error| {
        eprintln!("fatal: {error}");
        process::exit(1)
    })
}

fn save(values: &Values) -> Result<()> {
    let text: String = values.iter().map(|(k, v)| format!("{k} {v}\n")).collect();
    let mut file = File::create("values.new")?;
    file.write_all(text.as_bytes())?;
    file.sync_all()?;
    fs::rename("values.new", "values")?;
    File::open(".")?.sync_all()
}

fn load() -> Result<Values> {
    let text = match fs::read_to_string("values") {
        Err(error) if error.kind() == ErrorKind::NotFound => String::new(),
        other => other?,
    };
    let pairs = text.lines().filter_map(|line| line.split_once(' '));
    let values = pairs.map(|(k, v)| (k.into(), v.into())).collect();
    // After a kill, the last rename may not be durable yet.
    save(&values)?;
    Ok(values)
}

fn receive(connection: &mut Connection) -> Result<String> {
    let mut line = String::new();
    connection.read_line(&mut line)?;
    if !line.ends_with('\n') {
        return Err(ErrorKind::UnexpectedEof.into());
    }
    Ok(line)
}

#[derive(Default)]
struct Peer {
    name: String,
    idle: Mutex<Vec<Connection>>,
}

impl Peer {
    fn connection(&self) -> Result<Connection> {
        if let Some(connection) = self.idle.lock().unwrap().pop() {
            return Ok(connection);
        }
        let address = (self.name.as_str(), 7000).to_socket_addrs()?.next();
        let stream = TcpStream::connect_timeout(&address.ok_or(ErrorKind::NotFound)?, TIMEOUT)?;
        stream.set_read_timeout(Some(TIMEOUT))?;
        Ok(BufReader::new(stream))
    }

    fn call(&self, request: &str) -> Result<String> {
        let mut connection = self.connection()?;
        connection.get_mut().write_all(request.as_bytes())?;
        let reply = receive(&mut connection);
        if reply.is_ok() {
            self.idle.lock().unwrap().push(connection);
        }
        reply
    }

    fn forward(&self, request: &str) -> String {
        let mut reply = self.call(request);
        for _ in 0..RETRIES {
            if reply.is_err() && request.starts_with("read") {
                thread::sleep(TIMEOUT / 3);
                reply = self.call(request);
            }
        }
        reply.unwrap_or(UNKNOWN.into())
    }
}

struct Server {
    name: String,
    peers: Vec<Peer>,
    values: Mutex<Values>,
    requests: AtomicUsize,
}

impl Server {
    fn execute(&self, request: &str) -> String {
        let words: Vec<_> = request.split_whitespace().collect();
        let [kind, key, value, expected] = words[..] else {
            return NO_EFFECT.into();
        };
        let owner = &self.peers[key.bytes().map(usize::from).sum::<usize>() % self.peers.len()];
        if owner.name != self.name {
            return owner.forward(request);
        }
        let mut values = self.values.lock().unwrap();
        let found = values.get(key).cloned().unwrap_or("0".into());
        if kind == "cas" && found != expected {
            return format!("22 {found}\n");
        }
        if kind != "read" {
            values.insert(key.into(), value.into());
            or_exit(save(&values));
        }
        format!("0 {found}\n")
    }

    fn admit(&self, request: &str) -> String {
        let take = |count| (count < REQUESTS_MAX).then_some(count + 1);
        if self.requests.try_update(SeqCst, SeqCst, take).is_err() {
            return NO_EFFECT.into();
        }
        let reply = self.execute(request);
        self.requests.fetch_sub(1, SeqCst);
        reply
    }

    fn serve(&self, mut client: Connection) -> Result<()> {
        loop {
            let reply = self.admit(&receive(&mut client)?);
            client.get_mut().write_all(reply.as_bytes())?;
        }
    }
}

fn main() {
    let arguments: Vec<_> = env::args().collect();
    or_exit(env::set_current_dir(&arguments[1]));
    let peer = |name: &str| Peer { name: name.into(), ..Peer::default() };
    let server = Server {
        name: arguments[2].clone(),
        peers: arguments[3].split(',').map(peer).collect(),
        values: Mutex::new(or_exit(load())),
        requests: AtomicUsize::new(0),
    };
    thread::scope(|scope| {
        for client in or_exit(TcpListener::bind("0.0.0.0:7000")).incoming() {
            scope.spawn(|| server.serve(BufReader::new(client?)));
        }
    });
}
