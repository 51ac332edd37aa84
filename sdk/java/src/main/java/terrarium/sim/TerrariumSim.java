package terrarium.sim;

import java.io.BufferedInputStream;
import java.io.BufferedReader;
import java.io.ByteArrayOutputStream;
import java.io.DataInputStream;
import java.io.File;
import java.io.IOException;
import java.io.InputStreamReader;
import java.io.PrintStream;
import java.lang.reflect.Array;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.charset.Charset;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.Collections;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Random;
import java.util.TimeZone;
import java.util.TreeMap;
import java.util.function.BiConsumer;
import java.util.function.BiFunction;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.regex.Pattern;

/**
 * Tests a distributed protocol that is written in Java with Terrarium's deterministic simulator.
 *
 * <p>Implement the protocol as a subclass of {@link Node}, and call {@link #main}. The simulator calls its methods
 * to deliver inputs. The protocol must get time, random numbers, files and messages only from {@link Node}.
 * Otherwise runs are not reproducible. A <em>world</em> is one simulated run, with its cluster, workload and faults.
 *
 * <p>These two commands are equivalent:
 *
 * <pre>
 * java -cp build Lease run scenarios/first.scn
 * terrarium sim run --guest "java -cp build Lease" scenarios/first.scn
 * </pre>
 *
 * <p>Terrarium's sdk/pipe.md describes how this class communicates with the simulator. The library is a
 * single file, so that a project can keep its own copy.
 */
public final class TerrariumSim {
    private TerrariumSim() {}

    /** The named values of a message, an operation, a trace event or the cluster's options. */
    public static final class Fields extends LinkedHashMap<String, Object> {
        private static final long serialVersionUID = 1;

        public static Fields of(Object... namesAndValues) {
            if (namesAndValues.length % 2 != 0) {
                throw new IllegalArgumentException("Fields.of() needs a value after each name");
            }
            Fields fields = new Fields();
            for (int i = 0; i < namesAndValues.length; i += 2) {
                fields.put((String) namesAndValues[i], namesAndValues[i + 1]);
            }
            return fields;
        }

        public long number(String name) {
            return get(name) instanceof Number ? ((Number) get(name)).longValue() : 0;
        }

        public String text(String name) {
            return get(name) instanceof String ? (String) get(name) : "";
        }

        public Fields fields(String name) {
            return get(name) instanceof Fields ? (Fields) get(name) : new Fields();
        }

        /** Returns a {@code byte[]} that was sent in a message. */
        public byte[] bytes(String name) {
            return get(name) instanceof byte[] ? (byte[]) get(name) : text(name).getBytes(StandardCharsets.ISO_8859_1);
        }

        private List<?> list(String name) {
            return get(name) instanceof List ? (List<?>) get(name) : Collections.emptyList();
        }
    }

    // ---- Processes ----

    /**
     * One simulated process. After a crash, a new instance starts with the files that survived on its disk.
     *
     * <p>This class has messages, time and whole files. The subclass {@link Node} adds everything else, so that new
     * names never collide with those of an existing subclass of Process.
     */
    public abstract static class Process {
        public String name;
        public Fields options;
        /** The monotonic clock of this process, in microseconds. */
        public long now;
        /** The wall clock, in milliseconds since 1970. It can jump. */
        public long wallMs;
        /** Set this to the time at which {@link #wake} should be called. 0 means never. */
        public long wakeAt;
        /** The only source of random numbers that the protocol may use. */
        public Random random;
        /** The files on disk when the process started. */
        public final Map<String, byte[]> files = new HashMap<>();
        private List<Object> effects = new ArrayList<>();
        private final Map<Long, Consumer<String>> then = new HashMap<>();
        private long tag;

        /** Called when the process starts or restarts. */
        public void start() {}

        /** Called when the clock reaches {@link #wakeAt}. */
        public void wake() {}

        /** Called when a message from {@link #send} arrives. Messages may be lost, duplicated or delayed. */
        public void message(String from, String kind, Fields fields) {}

        /** Called when a client requests an operation. The verb is one of the protocol's verbs. */
        public void ask(Client client, String verb, Fields words) {}

        /**
         * Called for each input that has no method or callback of its own. {@code kind} is its name in pipe.md.
         * Examples are "done" and "data" for file effects from {@link #act}, and connection events.
         */
        public void event(String kind, Fields fields) {}

        /** Produces any of the effects that sdk/pipe.md lists. */
        public final void act(String effect, Fields fields) {
            Fields all = Fields.of("do", effect);
            all.putAll(fields);
            // Encoding the effect now makes an error point at the caller. A plain Process sends lists, maps and arrays
            // as they are at the end of the step.
            Encoded encoded = new Encoded(all);
            effects.add(this instanceof Node ? encoded : all);
        }

        /** Sends a message to the named process. */
        public final void send(String to, String kind, Fields fields) {
            Fields message = Fields.of("type", kind);
            message.putAll(fields);
            act("send", Fields.of("to", to, "message", message));
        }

        /** Replaces a whole file atomically. Calls {@code done} with "" when the file is durable, or with an error. */
        public final void write(String file, byte[] data, Consumer<String> done) {
            if (this instanceof Node) {
                ((Node) this).disk.replace(file, data, done);
                return;
            }
            then.put(++tag, done);
            act("replace", Fields.of("file", file, "bytes", data, "tag", tag));
        }

        /** Reports a trace event to the timeline and the checks. */
        public final void say(String trace, Fields numbers) {
            Fields all = Fields.of("name", trace);
            all.putAll(numbers);
            act("trace", all);
        }

        /** Sets the state of this process to one of the protocol's states. */
        public final void state(String state) {
            act("state", Fields.of("state", state));
        }

        private void deliver(String what, Fields line) {
            if (what.equals("boot")) {
                random = new Random(line.number("seed"));
                for (Object file : line.list("files")) {
                    files.put(((Fields) file).text("file"), ((Fields) file).bytes("bytes"));
                }
                start();
            } else if (what.equals("message")) {
                Fields message = line.fields("message");
                if (!message.text("type").isEmpty()) { // skip corrupt messages
                    message(line.text("from"), message.text("type"), message);
                }
            } else if (what.equals("ask")) {
                ask(new Client(this, line.number("tag")), line.fields("ask").text("verb"), line.fields("ask"));
            } else if (what.equals("done") && then.containsKey(line.number("tag"))) {
                Consumer<String> done = then.remove(line.number("tag"));
                if (done != null) {
                    done.accept(line.text("error"));
                }
            } else if (!what.equals("wake")) {
                event(what, line);
            }
        }

        private Fields step(Fields line) {
            now = line.number("now");
            wallMs = line.number("wall");
            if (wakeAt != 0 && now >= wakeAt) {
                wakeAt = 0;
                wake();
            }
            if (!(this instanceof Node && ((Node) this).dispatch(line.text("in"), line))) {
                deliver(line.text("in"), line);
            }
            Fields answer = Fields.of("do", effects);
            effects = new ArrayList<>();
            if (wakeAt != 0) {
                answer.put("wake", wakeAt);
            }
            return answer;
        }
    }

    /** A {@link Process} with the whole step contract: files, connections, services, probes and buggify. */
    public abstract static class Node extends Process {
        private static final long BUGGIFY_SALT = 0x62756767696679L;
        /** The files in the folder "data". {@link Disk#folder} gives those of the other folders. */
        public final Disk disk = new Disk(this, "data");
        public final Net net = new Net(this);
        private final Map<String, Map<String, byte[]>> folders = new HashMap<>();
        private final Map<Long, Consumer<Fields>> callbacks = new HashMap<>();
        private long diskTag = 1L << 40; // far from the tags that a user passes to act()
        private Map<String, Long> buggifyRates = Collections.emptyMap();
        private long buggifyState;

        /** Called when a packet from {@link Net#packet} arrives. Packets may be lost, duplicated or delayed. */
        public void packet(String from, String kind, byte[] data, Fields fields) {}

        /** Called when a request arrives from a client of the service. */
        public void request(Request request) {
            throw new UnsupportedOperationException(
                    "the guest declares a service, so " + getClass().getName() + " must override request()");
        }

        /** Called when {@link Net#listen} has completed. {@code error} is "" if it succeeded. */
        public void listening(long listener, String error) {}

        /** Called when a connection is usable. {@code listener} is 0 if this process dialed it. */
        public void opened(long conn, long listener, String peer) {}

        /** Called with the next bytes of a connection. */
        public void received(long conn, byte[] data) {}

        /** Called once after {@link Net#drain}. */
        public void drained(long conn) {}

        /** Called when a connection was refused, reset or closed by the peer. An orderly end has the error "". */
        public void closed(long conn, String error) {}

        /**
         * Returns the state for the web page by group, such as {@code Fields.of("raft", Fields.of("term", 3))}. It
         * must not change anything. Unless the class passed to main() overrides it, add "looks" to the description.
         */
        public Fields look() {
            return new Fields();
        }

        /** Reports a trace event with a text. */
        public final void say(String trace, String text, Fields numbers) {
            Fields all = Fields.of("text", text);
            all.putAll(numbers);
            say(trace, all);
        }

        /** Makes this process exit after the effects that it has produced so far. The call itself returns. */
        public final void halt(long code, String why) {
            act("halt", Fields.of("code", code, "why", why));
        }

        /** Counts that this run has reached one of the situations in the protocol's "probes". */
        public final void probe(String probe) {
            act("probe", Fields.of("name", probe));
        }

        /** Returns true if the process should take a rare but legal branch. The site is one of those in "buggify". */
        public final boolean buggify(String site) {
            Long ratePpm = buggifyRates.get(site);
            if (ratePpm == null) {
                throw new IllegalArgumentException(
                        "the site '" + site + "' is not declared: add it to the list 'buggify' of the description");
            }
            if (ratePpm == 0) {
                return false;
            }
            // SplitMix64, as in every SDK, so that a scenario has the same effect in each language.
            buggifyState += 0x9E3779B97F4A7C15L;
            long bits = (buggifyState ^ buggifyState >>> 30) * 0xBF58476D1CE4E5B9L;
            bits = (bits ^ bits >>> 27) * 0x94D049BB133111EBL;
            return Long.remainderUnsigned(bits ^ bits >>> 31, 1000000) < ratePpm;
        }

        private Map<String, byte[]> folder(String folder) {
            return folders.computeIfAbsent(folder, unused -> new TreeMap<>());
        }

        /** Returns false for an input that Process must handle. */
        private boolean dispatch(String what, Fields line) {
            switch (what) {
            case "boot":
                buggifyState = line.number("seed") ^ BUGGIFY_SALT;
                for (Object one : line.list("files")) {
                    Fields file = (Fields) one;
                    folder(file.text("folder")).put(file.text("file"), file.bytes("bytes"));
                }
                return false;
            case "done":
            case "data":
                Consumer<Fields> callback = callbacks.remove(line.number("tag"));
                if (callback != null) {
                    callback.accept(line);
                }
                return callback != null;
            case "packet":
                packet(line.text("from"), line.text("type"), line.bytes("bytes"), line.fields("fields"));
                return true;
            case "request":
                request(new Request(this, line));
                return true;
            case "listening":
                listening(line.number("listener"), line.text("error"));
                return true;
            case "opened":
                opened(line.number("conn"), line.number("listener"), line.text("peer"));
                return true;
            case "bytes":
                received(line.number("conn"), line.bytes("bytes"));
                return true;
            case "drained":
                drained(line.number("conn"));
                return true;
            case "closed":
                closed(line.number("conn"), line.text("error"));
                return true;
            default:
                return false;
            }
        }
    }

    /**
     * The files of a process in one folder. Each operation calls {@code done} with "" when it has succeeded, or with an
     * error. If {@code done} is null, only a failure is reported, to {@link Process#event}.
     */
    public static final class Disk {
        private final Node node;
        private final String folder;

        private Disk(Node node, String folder) {
            this.node = node;
            this.folder = folder;
        }

        /** Returns the files in the folder "data", "log" or "conf". */
        public Disk folder(String name) {
            if (!Arrays.asList("data", "log", "conf").contains(name)) {
                throw new IllegalArgumentException("the folder must be data, log or conf, not '" + name + "'");
            }
            return new Disk(node, name);
        }

        /** Returns the files that this folder had when the process started, sorted by name. */
        public Map<String, byte[]> files() {
            return node.folder(folder);
        }

        /**
         * Replaces a whole file atomically. The later effects of this step wait until the file is durable. If the
         * replacement fails, they are discarded and their callbacks are never called.
         */
        public void replace(String file, byte[] data, Consumer<String> done) {
            change("replace", Fields.of("file", file, "bytes", data), done);
        }

        /** Appends to a file, or creates it. {@code offset} must be its current size. Only a sync makes it durable. */
        public void append(String file, long offset, byte[] data, Consumer<String> done) {
            change("append", Fields.of("file", file, "offset", offset, "bytes", data), done);
        }

        /** Makes the earlier appends to a file durable. */
        public void sync(String file, Consumer<String> done) {
            change("sync", Fields.of("file", file), done);
        }

        /** Shortens a file to {@code size} bytes. The change is durable when it has completed. */
        public void truncate(String file, long size, Consumer<String> done) {
            change("truncate", Fields.of("file", file, "size", size), done);
        }

        /** Renames a file within this folder, replacing the file {@code to} if it exists. */
        public void rename(String file, String to, Consumer<String> done) {
            change("rename", Fields.of("file", file, "to", to), done);
        }

        /** Deletes a file. */
        public void remove(String file, Consumer<String> done) {
            change("remove", Fields.of("file", file), done);
        }

        /** Reads a part of a file. {@code done} receives the data, which is shorter only at the end, and the error. */
        public void read(String file, long offset, long length, BiConsumer<byte[], String> done) {
            submit("read", Fields.of("file", file, "offset", offset, "length", length),
                    done == null ? null : line -> done.accept(line.bytes("bytes"), line.text("error")));
        }

        private void change(String effect, Fields fields, Consumer<String> done) {
            submit(effect, fields, done == null ? null : line -> done.accept(line.text("error")));
        }

        private void submit(String effect, Fields fields, Consumer<Fields> callback) {
            fields.put("folder", folder);
            if (callback != null) {
                node.callbacks.put(++node.diskTag, callback);
                fields.put("tag", node.diskTag);
            }
            node.act(effect, fields);
        }
    }

    /** The packets and connections of a process. An address is a process name with a port, such as "n1:7000". */
    public static final class Net {
        private final Node node;
        private long listeners;
        private long conns;

        private Net(Node node) {
            this.node = node;
        }

        /** Sends bytes as a datagram to {@link Node#packet}. Traces and scenarios see the kind and integer fields. */
        public void packet(String to, String kind, byte[] data, Fields fields) {
            node.act("packet", Fields.of("to", to, "type", kind, "fields", fields, "bytes", data));
        }

        /** Accepts connections at an address. Returns the number of the listener, for {@link Node#listening}. */
        public long listen(String address) {
            node.act("listen", Fields.of("listener", ++listeners, "address", address));
            return listeners;
        }

        /**
         * Connects to an address, with a timeout unless it is 0. Returns the number of the connection. The result is
         * {@link Node#opened} or {@link Node#closed}.
         */
        public long dial(String address, long limitUs) {
            node.act("dial", Fields.of("conn", ++conns, "address", address, "limit", limitUs));
            return conns;
        }

        /** Sends bytes on a connection. They arrive in order, but not necessarily in the same pieces. */
        public void write(long conn, byte[] data) {
            node.act("write", Fields.of("conn", conn, "bytes", data));
        }

        /** Stops reading from a connection, or resumes. */
        public void throttle(long conn, boolean stop) {
            node.act("throttle", Fields.of("conn", conn, "stop", stop));
        }

        /** Requests one call of {@link Node#drained} when at most 256 KiB are still queued on a connection. */
        public void drain(long conn) {
            node.act("drained", Fields.of("conn", conn));
        }

        /** Closes a connection after its queued bytes, or resets it at once. Only the peer is notified. */
        public void close(long conn, boolean reset) {
            node.act("close", Fields.of("conn", conn, "reset", reset));
        }
    }

    /** One attempt of a client to run an operation of the service (docs/your-system/protocols.md). It can be kept for later. */
    public static final class Request {
        public final String client;
        /** Increases with each operation of this client, and is the same in retries. */
        public final long id;
        /** One of get, put, cas, append, add, read, acquire and release. */
        public final String op;
        public final String key;
        public final long expected;
        public final long value;
        private final Node node;

        private Request(Node node, Fields line) {
            this.node = node;
            client = line.text("client");
            id = line.number("id");
            op = line.text("op");
            key = line.text("key");
            expected = line.number("expected");
            value = line.number("value");
        }

        /** Reports that an operation without a result succeeded. */
        public void reply() {
            end("ok", "value", null);
        }

        /** Reports that the operation succeeded with this result. */
        public void reply(long result) {
            end("ok", "value", result);
        }

        /** Reports the values that a read of a log or a set returned. */
        public void reply(Collection<Long> values) {
            end("ok", "values", new ArrayList<>(values));
        }

        /** Reports that this attempt certainly had no effect. {@code leader} is the process to try next, or null. */
        public void fail(String leader) {
            end("failed", "leader", "".equals(leader) ? null : leader);
        }

        /** Reports that the outcome is unknown: the operation may or may not take effect. */
        public void lose() {
            end("unknown", "value", null);
        }

        private void end(String fate, String member, Object result) {
            node.act("reply", Fields.of("client", client, "id", id, "fate", fate, member, result));
        }
    }

    /** A client that has requested an operation and waits for its result. */
    public static final class Client {
        private final Process process;
        private final long tag;

        private Client(Process process, long tag) {
            this.process = process;
            this.tag = tag;
        }

        /** Reports that the operation succeeded. */
        public void answer(String text) {
            end("ok", text);
        }

        /** Reports that the operation failed and certainly had no effect. */
        public void fail(String text) {
            end("failed", text);
        }

        /** Reports that the outcome is unknown: the operation may or may not have taken effect. */
        public void lose(String text) {
            end("unknown", text);
        }

        private void end(String fate, String text) {
            process.act("answer", Fields.of("tag", tag, "fate", fate, "text", text));
        }
    }

    // ---- Checks and conditions ----

    /** The invariants of the protocol. One instance observes all processes of a world. */
    public interface Checks {
        /**
         * Called for each trace event, and with "start" or "crash" when a process starts or crashes. The last call has
         * the trace "end" and an empty process name.
         */
        void saw(String trace, String process, long now, Fields numbers) throws Violation;
    }

    /** A violated invariant. Throw it in {@link Checks#saw} with the name of the check and an explanation. */
    public static final class Violation extends Exception {
        private static final long serialVersionUID = 1;
        private final String check;

        public Violation(String check, String why) {
            super(why);
            this.check = check;
        }
    }

    /** The result of a condition. */
    public static final class Verdict {
        private final boolean holds;
        private final String detail;

        private Verdict(boolean holds, String detail) {
            this.holds = holds;
            this.detail = detail;
        }

        private Fields response() {
            return Fields.of("holds", holds, holds ? "process" : "why", detail);
        }

        /** The condition holds. {@code process} is the process that {@code when ... as NAME} binds, or null. */
        public static Verdict holds(String process) {
            return new Verdict(true, process);
        }

        /** The condition does not hold now. The report shows the reason. */
        public static Verdict fails(String why) {
            return new Verdict(false, why);
        }
    }

    /** A condition for lines such as {@code within 1s expect converged}. "conditions" maps names to these. */
    public static final class Condition {
        private final Fields description;
        private final BiFunction<Map<String, Process>, Fields, Verdict> test;

        /**
         * {@code test} receives the running processes by name, which it must not change, and the arguments.
         * {@code params} have the same form as those of a verb.
         */
        @SuppressWarnings("unchecked") // a wrong class of process fails in the user's own code
        public <P extends Process> Condition(String help, List<?> params,
                BiFunction<Map<String, P>, Fields, Verdict> test) {
            description = Fields.of("help", help, "params", params);
            this.test = (up, arguments) -> test.apply((Map<String, P>) up, arguments);
        }
    }

    // ---- Byzantine nodes ----

    /** A message or packet that a Byzantine node has altered, and is about to send (docs/byzantine/faults.md). */
    public static final class Altered {
        public final String from;
        public final String to;
        public final List<String> faulty = new ArrayList<>();
        public final String kind;
        /** The fields after the alteration, so they may be malformed. */
        public final Fields fields;
        /** The original bytes of a packet, or null for a message. */
        public byte[] data;

        private Altered(Fields line) {
            boolean packet = !line.containsKey("message");
            from = line.text("resign");
            to = line.text("to");
            line.list("faulty").forEach(name -> faulty.add((String) name));
            fields = line.fields(packet ? "fields" : "message");
            kind = (packet ? line : fields).text("type");
            data = packet ? line.bytes("bytes") : null;
        }
    }

    /** The value of "resign" in the description's "byzantine". */
    public interface Resigner {
        /**
         * Signs again whatever the faulty nodes have signed, but nothing else. It edits the {@code fields} of a message,
         * or replaces the {@code data} of a packet. It must not change the state of any process.
         */
        void resign(Altered altered);
    }

    // ---- JSON ----

    private static final class Encoded {
        private final StringBuilder text = new StringBuilder();

        Encoded(Object value) {
            write(text, value);
        }
    }

    private static void write(StringBuilder out, Object value) {
        if (value instanceof String) {
            writeString(out, (String) value);
        } else if (value == null || value instanceof Long || value instanceof Integer || value instanceof Short
                || value instanceof Byte || value instanceof Boolean) {
            out.append(value);
        } else if (value instanceof Encoded) {
            out.append(((Encoded) value).text);
        } else if (value instanceof Map) {
            String before = "{";
            for (Map.Entry<?, ?> entry : ordered((Map<?, ?>) value).entrySet()) {
                writeString(out.append(before), String.valueOf(entry.getKey()));
                write(out.append(':'), entry.getValue());
                before = ",";
            }
            out.append(before.equals("{") ? "{}" : "}");
        } else if (value instanceof List) {
            String before = "[";
            for (Object item : (List<?>) value) {
                write(out.append(before), item);
                before = ",";
            }
            out.append(before.equals("[") ? "[]" : "]");
        } else if (value instanceof byte[]) { // each byte is one character, U+0000 to U+00FF
            writeString(out, new String((byte[]) value, StandardCharsets.ISO_8859_1));
        } else {
            writeOther(out, value);
        }
    }

    /** Sorts other maps than Fields, because their order can differ between runs. */
    private static Map<?, ?> ordered(Map<?, ?> map) {
        return map instanceof Fields ? map : new TreeMap<>(map);
    }

    private static void writeOther(StringBuilder out, Object value) {
        if (value instanceof Enum || value instanceof CharSequence || value instanceof Character) {
            writeString(out, value.toString());
        } else if (value.getClass().isArray()) {
            List<Object> items = new ArrayList<>();
            while (items.size() < Array.getLength(value)) {
                items.add(Array.get(value, items.size()));
            }
            write(out, items);
        } else if (Reader.accepts(value.toString())) { // other numbers, and classes that print themselves as JSON
            out.append(value);
        } else if (value instanceof Collection) {
            write(out, new ArrayList<>((Collection<?>) value));
        } else {
            throw new IllegalArgumentException("JSON cannot represent the " + value.getClass().getName() + " " + value);
        }
    }

    /** U+FFFD replaces each lone surrogate, because UTF-8 cannot encode those. */
    private static void writeString(StringBuilder out, String text) {
        out.append('"');
        for (int at = 0; at < text.length();) {
            int one = text.codePointAt(at);
            at += Character.charCount(one);
            if (one == '"' || one == '\\') {
                out.append('\\').append((char) one);
            } else if (one < ' ') {
                out.append(one < 16 ? "\\u000" : "\\u00").append(Integer.toHexString(one));
            } else {
                out.appendCodePoint(one >= Character.MIN_SURROGATE && one <= Character.MAX_SURROGATE ? 0xFFFD : one);
            }
        }
        out.append('"');
    }

    private static final class Reader {
        private static final Pattern NUMBER = Pattern.compile("-?[0-9]+(\\.[0-9]+)?([eE][-+]?[0-9]+)?");
        private final String text;
        private int at;

        Reader(String text) {
            this.text = text;
        }

        static boolean accepts(String text) {
            try {
                Reader reader = new Reader(text);
                reader.value();
                return text.substring(reader.at).trim().isEmpty();
            } catch (IndexOutOfBoundsException | NumberFormatException error) {
                return false;
            }
        }

        private char peek() {
            while (text.charAt(at) <= ' ') {
                at++;
            }
            return text.charAt(at);
        }

        private boolean next(char expected) {
            boolean found = peek() == expected;
            at += found ? 1 : 0;
            return found;
        }

        private String string() {
            StringBuilder out = new StringBuilder();
            for (next('"'); text.charAt(at) != '"'; at++) {
                char one = text.charAt(at);
                if (one == '\\') {
                    one = text.charAt(++at);
                    int known = "nrtbf".indexOf(one);
                    if (one == 'u') {
                        one = (char) Integer.parseInt(text.substring(at + 1, at + 5), 16);
                        at += 4;
                    } else if (known >= 0) {
                        one = "\n\r\t\b\f".charAt(known);
                    }
                }
                out.append(one);
            }
            at++;
            return out.toString();
        }

        Object value() {
            if (next('{')) {
                Fields fields = new Fields();
                while (!next('}')) {
                    next(',');
                    String name = string();
                    next(':');
                    fields.put(name, value());
                }
                return fields;
            }
            if (next('[')) {
                List<Object> list = new ArrayList<>();
                while (!next(']')) {
                    next(',');
                    list.add(value());
                }
                return list;
            }
            if (peek() == '"') {
                return string();
            }
            int from = at;
            while (at < text.length() && ",]} ".indexOf(text.charAt(at)) < 0) {
                at++;
            }
            return scalar(text.substring(from, at));
        }

        private static Object scalar(String word) {
            if (word.equals("null") || word.equals("true") || word.equals("false")) {
                return word.equals("null") ? null : Boolean.valueOf(word);
            }
            try {
                return Long.valueOf(word);
            } catch (NumberFormatException notALong) {
                if (!NUMBER.matcher(word).matches()) {
                    throw notALong;
                }
                return Double.valueOf(word);
            }
        }
    }

    // ---- The two framings of the pipe ----

    private static final class Pipe {
        private final DataInputStream in = new DataInputStream(new BufferedInputStream(System.in, 1 << 16));
        private final PrintStream out = System.out;

        void serve(Guest guest, Fields description) throws IOException {
            writeLine(description);
            if (switchesToFrames()) {
                serveFrames(guest);
                return;
            }
            BufferedReader lines = new BufferedReader(new InputStreamReader(in, StandardCharsets.UTF_8), 1 << 16);
            for (String line = lines.readLine(); line != null; line = lines.readLine()) {
                writeLine(guest.respond((Fields) new Reader(line).value()));
            }
        }

        private void writeLine(Fields fields) throws IOException {
            out.write(new Encoded(fields).text.append('\n').toString().getBytes(StandardCharsets.UTF_8));
            out.flush();
        }

        /** Consumes the first line only if it selects the binary framing. */
        private boolean switchesToFrames() throws IOException {
            String expected = "{\"framing\":\"binary\"}\n";
            in.mark(expected.length());
            for (char one : expected.toCharArray()) {
                if (in.read() != one) {
                    in.reset();
                    return false;
                }
            }
            return true;
        }

        private void serveFrames(Guest guest) throws IOException {
            for (int low = in.read(); low >= 0; low = in.read()) {
                byte[] frame = new byte[low | in.readUnsignedByte() << 8 | in.readUnsignedByte() << 16
                        | in.readUnsignedByte() << 24];
                in.readFully(frame);
                ByteBuffer requests = ByteBuffer.wrap(frame).order(ByteOrder.LITTLE_ENDIAN);
                ByteArrayOutputStream responses = new ByteArrayOutputStream();
                while (requests.hasRemaining()) {
                    responses.write('o');
                    responses.write(sized(members(guest.respond((Fields) decode(requests)))));
                }
                out.write(sized(responses.toByteArray()));
                out.flush();
            }
        }

        /** Each member has the type 'j', because effects are encoded as JSON when they are produced. */
        private static byte[] members(Fields response) throws IOException {
            ByteArrayOutputStream members = new ByteArrayOutputStream();
            for (Map.Entry<String, Object> member : response.entrySet()) {
                members.write(member.getKey().length());
                members.write(member.getKey().getBytes(StandardCharsets.US_ASCII));
                members.write('j');
                members.write(sized(new Encoded(member.getValue()).text.toString().getBytes(StandardCharsets.UTF_8)));
            }
            return members.toByteArray();
        }

        private static byte[] sized(byte[] content) {
            return ByteBuffer.allocate(4 + content.length).order(ByteOrder.LITTLE_ENDIAN).putInt(content.length)
                    .put(content).array();
        }

        /** Returns the same objects as Reader does for the JSON form of the value. */
        private static Object decode(ByteBuffer frame) {
            byte type = frame.get();
            if (type == 'i' || type == 't' || type == 'f') {
                return type == 'i' ? (Object) frame.getLong() : (Object) (type == 't');
            }
            int size = frame.getInt();
            int end = frame.position() + size;
            if (type == 'o') {
                Fields fields = new Fields();
                while (frame.position() < end) {
                    fields.put(text(frame, frame.get() & 255, StandardCharsets.UTF_8), decode(frame));
                }
                return fields;
            }
            if (type == 'l') {
                List<Object> list = new ArrayList<>();
                while (frame.position() < end) {
                    list.add(decode(frame));
                }
                return list;
            }
            String text = text(frame, size, type == 'b' ? StandardCharsets.ISO_8859_1 : StandardCharsets.UTF_8);
            return type == 'j' ? new Reader(text).value() : text;
        }

        private static String text(ByteBuffer frame, int size, Charset charset) {
            byte[] bytes = new byte[size];
            frame.get(bytes);
            return new String(bytes, charset);
        }
    }

    // ---- The program ----

    /** Responds to the simulator's requests. */
    private static final class Guest {
        private final Function<Fields, Process> makeProcess;
        private final Function<Fields, Checks> makeChecks;
        private final Fields about;
        private final Map<String, Condition> conditions = new LinkedHashMap<>();
        private final Map<String, Process> processes = new HashMap<>();
        private final Map<String, Long> buggifyRates = new HashMap<>();
        private Fields options;
        private Checks checks;
        private Resigner resigner;

        Guest(Function<Fields, Process> makeProcess, Function<Fields, Checks> makeChecks, Fields about) {
            this.makeProcess = makeProcess;
            this.makeChecks = makeChecks;
            this.about = (Fields) about.clone();
            Object sites = about.get("buggify") instanceof String[] ? Arrays.asList((String[]) about.get("buggify"))
                    : about.get("buggify");
            if (sites instanceof Collection) {
                ((Collection<?>) sites).forEach(site -> buggifyRates.put(site.toString(), 0L));
            }
            if (about.get("conditions") instanceof Map) {
                Fields described = new Fields();
                ordered((Map<?, ?>) about.get("conditions")).forEach((name, condition) -> {
                    if (!(condition instanceof Condition)) {
                        throw new IllegalArgumentException("the condition '" + name + "' must be a Condition");
                    }
                    conditions.put((String) name, (Condition) condition);
                    described.put((String) name, ((Condition) condition).description);
                });
                this.about.put("conditions", described);
            }
            if (about.get("byzantine") instanceof Map && ((Map<?, ?>) about.get("byzantine")).containsKey("resign")) {
                Map<Object, Object> described = new LinkedHashMap<>(ordered((Map<?, ?>) about.get("byzantine")));
                if (!(described.get("resign") instanceof Resigner)) {
                    throw new IllegalArgumentException("'resign' in 'byzantine' must be a Resigner");
                }
                resigner = (Resigner) described.remove("resign");
                described.put("resigns", true);
                this.about.put("byzantine", described);
            }
        }

        /** The first line. The simulator cannot see for itself whether the declared checks are implemented. */
        Fields describe(Class<?> program) {
            Object names = about.get("checks");
            boolean declared = names instanceof Map && !((Map<?, ?>) names).isEmpty();
            Fields first = Fields.of("version", 1, "framings", Arrays.asList("binary"));
            first.putAll(about);
            if (declared && makeChecks == null) {
                first.put("warnings", Arrays.asList("the declared checks cannot fail: pass main() a Checks, not null"));
            } else if (makeChecks != null && !declared) {
                first.put("warnings", Arrays.asList(
                        "saw() is never called: add the names of its checks as \"checks\", or pass main() null"));
            }
            if (program != null && Node.class.isAssignableFrom(program) && Arrays.stream(program.getMethods())
                    .anyMatch(method -> method.getName().equals("look") && method.getParameterCount() == 0
                            && method.getDeclaringClass() != Node.class)) {
                first.putIfAbsent("looks", true);
            }
            return first;
        }

        Fields respond(Fields line) {
            try {
                Fields response = handle(line);
                response.replaceAll((name, value) -> new Encoded(value));
                return response;
            } catch (Violation violation) {
                return Fields.of("fail", violation.check, "why", violation.getMessage());
            } catch (Exception | Error error) { // the simulator reports it and ends the world
                return Fields.of("error", place(error) + error);
            }
        }

        private Fields handle(Fields line) throws Violation {
            if (line.containsKey("saw")) {
                checks.saw(line.text("saw"), line.text("process"), line.number("now"), line);
            } else if (line.containsKey("step")) {
                return step(line);
            } else if (line.containsKey("test")) {
                Map<String, Process> up = new LinkedHashMap<>();
                line.list("up").forEach(name -> up.put((String) name, processes.get(name)));
                return conditions.get(line.text("test")).test.apply(up, line.fields("args")).response();
            } else if (line.containsKey("look")) {
                return look(((Node) processes.get(line.text("look"))).look());
            } else if (line.containsKey("resign")) {
                return resign(new Altered(line));
            } else {
                begin(line);
            }
            return new Fields();
        }

        private Fields resign(Altered altered) {
            boolean packet = altered.data != null;
            if (resigner == null) {
                throw new IllegalStateException("instead of 'resigns', put a Resigner into 'byzantine' as 'resign'");
            }
            resigner.resign(altered);
            return packet ? Fields.of("bytes", altered.data) : Fields.of("message", altered.fields);
        }

        private void begin(Fields line) {
            options = line.fields("options");
            checks = makeChecks == null ? (trace, who, now, numbers) -> {} : makeChecks.apply(options);
            processes.clear();
            buggifyRates.replaceAll((site, old) -> line.fields("buggify").number(site));
        }

        private Fields step(Fields line) {
            String name = line.text("process");
            if (line.text("in").equals("boot")) {
                Process fresh = makeProcess.apply(options);
                fresh.name = name;
                fresh.options = options;
                if (fresh instanceof Node) {
                    ((Node) fresh).buggifyRates = buggifyRates;
                } else if (about.get("service") != null || Boolean.TRUE.equals(about.get("looks"))) {
                    throw new IllegalStateException(
                            "for a service or look(), " + fresh.getClass().getName() + " must extend Node");
                }
                processes.put(name, fresh);
            }
            return processes.get(name).step(line);
        }

        private static Fields look(Fields groups) {
            List<Fields> all = new ArrayList<>();
            groups.forEach((group, fields) -> {
                if (!(fields instanceof Map)) {
                    throw new IllegalArgumentException("look() must return a map of fields for the group " + group);
                }
                ordered((Map<?, ?>) fields).forEach((name, value) -> all.add(
                        Fields.of("group", group, "name", String.valueOf(name), "value", String.valueOf(value))));
            });
            return Fields.of("fields", all);
        }
    }

    private static String terrarium() {
        File given = new File(System.getenv().getOrDefault("TERRARIUM", ""));
        return given.isFile() && given.canExecute() ? given.getAbsolutePath() : "terrarium";
    }

    private static void run(Class<?> program, String[] args) throws IOException, InterruptedException {
        String path = System.getProperty("java.class.path");
        String quote = path.indexOf(' ') < 0 ? "" : "\"";
        List<String> words = new ArrayList<>(Arrays.asList(terrarium(), "sim", args[0], "--guest",
                "java " + (Charset.defaultCharset().equals(StandardCharsets.UTF_8) ? "" : "-Dfile.encoding=UTF-8 ")
                        + "-cp " + quote + path + quote + " " + program.getName()));
        words.addAll(Arrays.asList(args).subList(1, args.length));
        try {
            System.exit(new ProcessBuilder(words).inheritIO().start().waitFor());
        } catch (IOException error) {
            System.err.println(
                    "terrarium: not found: install it, add its directory to PATH, or set TERRARIUM to its path");
            System.exit(2);
        }
    }

    /** The innermost "FILE:LINE: " of an error that is neither in this library nor in the JDK. */
    private static String place(Throwable error) {
        String library = Pattern.quote(TerrariumSim.class.getName()) + "(\\$.*)?|(java|javax|jdk|sun|com\\.sun)\\..*";
        for (StackTraceElement frame : error.getStackTrace()) {
            if (!frame.getClassName().matches(library) && frame.getFileName() != null) {
                return frame.getFileName() + ":" + frame.getLineNumber() + ": ";
            }
        }
        return "";
    }

    /**
     * Runs the protocol. {@code about} describes it to the simulator: guest, summary, processes, options and so on.
     * {@code checks} is null for a protocol without checks.
     *
     * <p>With command-line arguments, the program runs {@code terrarium sim} on itself. It looks for {@code terrarium}
     * in the environment variable TERRARIUM, and then on PATH. Without arguments, it serves the simulator on standard
     * input and output.
     */
    public static void main(Class<?> program, String[] args, Function<Fields, Process> process,
            Function<Fields, Checks> checks, Fields about) throws IOException, InterruptedException {
        if (args.length > 0) {
            run(program, args);
        }
        // A run must not depend on the settings of the machine.
        Locale.setDefault(Locale.ROOT);
        TimeZone.setDefault(TimeZone.getTimeZone("UTC"));
        Pipe pipe = new Pipe();
        System.setOut(System.err); // keep the protocol's own output out of the pipe
        Guest guest = new Guest(process, checks, about);
        pipe.serve(guest, guest.describe(program));
    }
}
