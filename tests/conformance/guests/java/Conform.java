import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Consumer;
import terrarium.sim.TerrariumSim;
import terrarium.sim.TerrariumSim.Altered;
import terrarium.sim.TerrariumSim.Client;
import terrarium.sim.TerrariumSim.Condition;
import terrarium.sim.TerrariumSim.Disk;
import terrarium.sim.TerrariumSim.Fields;
import terrarium.sim.TerrariumSim.Request;
import terrarium.sim.TerrariumSim.Resigner;
import terrarium.sim.TerrariumSim.Verdict;
import terrarium.sim.TerrariumSim.Violation;

/** The conformance guest in Java. ../python/conform.py specifies it. */
public final class Conform extends TerrariumSim.Node {
    private static final List<String> FOLDERS = List.of("data", "log", "conf");
    private final Map<String, Long> store = new HashMap<>();
    private final List<Long> log = new ArrayList<>();
    private long value;
    private String text = "";
    private long conn;
    private long size;
    private long sum;
    private long written;
    private long deadline;

    private Conform(Fields options) {}

    private static byte[] pattern(long offset, long size) {
        byte[] data = new byte[(int) size];
        for (int i = 0; i < size; i++) {
            data[i] = (byte) (offset + i + (offset + i) / 256);
        }
        return data;
    }

    private static long checksum(byte[] data, long before) {
        long total = before;
        for (byte one : data) {
            total = (total * 31 + (one & 255)) % 1000000007;
        }
        return total;
    }

    @Override
    public void start() {
        for (String folder : FOLDERS) {
            disk.folder(folder).files().forEach((file, data) -> say("file", file,
                    Fields.of("folder", FOLDERS.indexOf(folder), "size", data.length, "sum", checksum(data, 0))));
        }
    }

    @Override
    public void ask(Client client, String verb, Fields words) {
        if (words.containsKey("folder")) {
            fileVerb(client, verb, words);
            return;
        }
        switch (verb) {
        case "note" -> send(words.text("to"), "NOTE",
                Fields.of("number", words.number("number"), "text", words.text("text")));
        case "blob" -> net.packet(words.text("to"), "BLOB", pattern(0, words.number("size")),
                Fields.of("term", words.number("term")));
        case "listen" -> net.listen(words.text("address"));
        case "dial" -> net.dial(words.text("address"), words.number("limit"));
        case "stream" -> {
            net.write(conn, pattern(written, words.number("size")));
            written += words.number("size");
        }
        case "throttle" -> net.throttle(conn, words.text("how").equals("stop"));
        case "drain" -> net.drain(conn);
        case "hangup" -> net.close(conn, words.text("how").equals("reset"));
        case "assign" -> {
            value = words.number("number");
            state(value != 0 ? "set" : "zero");
            say("assigned", "by verb", Fields.of("number", value));
        }
        default -> {
            verbWithOutcome(client, verb, words);
            return;
        }
        }
        client.answer("");
    }

    private void fileVerb(Client client, String verb, Fields words) {
        Disk folder = disk.folder(words.text("folder"));
        String file = words.text("file");
        long offset = words.number("offset");
        long length = words.number("size");
        Consumer<String> finish = error -> end(client, error, "");
        switch (verb) {
        case "freplace" -> {
            folder.replace(file, pattern(0, length), finish);
            say("replaced", new Fields());
        }
        case "fappend" -> folder.append(file, offset, pattern(offset, length), finish);
        case "fscribble" -> {
            folder.append(file, offset, pattern(offset, length), null);
            client.answer("");
        }
        case "fsync" -> folder.sync(file, finish);
        case "ftruncate" -> folder.truncate(file, length, finish);
        case "frename" -> folder.rename(file, words.text("to"), finish);
        case "fremove" -> folder.remove(file, finish);
        default -> folder.read(file, offset, length,
                (data, error) -> end(client, error, "size=" + data.length + " sum=" + checksum(data, 0)));
        }
    }

    private static void end(Client client, String error, String result) {
        if (error.isEmpty()) {
            client.answer(result);
        } else {
            client.fail(error);
        }
    }

    private void verbWithOutcome(Client client, String verb, Fields words) {
        switch (verb) {
        case "sleep" -> {
            deadline = now + words.number("time");
            wakeAt = deadline;
            client.answer("now=" + now + " wall=" + wallMs);
        }
        case "quit" -> halt(words.number("code"), words.text("why"));
        case "echo" -> Map.<String, Consumer<String>>of("ok", client::answer, "failed", client::fail,
                "unknown", client::lose).get(words.text("fate")).accept(words.text("text"));
        case "garble" -> {
            say("garbled", "a\udcffb", new Fields());
            client.answer("a\udcffb");
        }
        case "roll" -> {
            StringBuilder results = new StringBuilder();
            while (results.length() < words.number("count")) {
                results.append(buggify("rare") ? '1' : '0');
            }
            client.answer(results.toString());
        }
        case "dice" -> client.answer(String.valueOf(random.nextInt(1000000)));
        default -> {
            if (words.text("where").equals("own")) {
                throw new AssertionError("boom"); // explode own
            }
            buggify("undeclared"); // explode sdk
        }
        }
    }

    @Override
    public void event(String kind, Fields fields) {
        say("unclaimed", fields.text("error"), new Fields());
    }

    @Override
    public void message(String from, String kind, Fields fields) {
        text = fields.text("text");
        say("noted", kind + " from " + from + " " + text, Fields.of("number", fields.number("number")));
    }

    @Override
    public void packet(String from, String kind, byte[] data, Fields fields) {
        say("unpacked", kind + " from " + from,
                Fields.of("term", fields.number("term"), "size", data.length, "sum", checksum(data, 0)));
    }

    @Override
    public void listening(long listener, String error) {
        say("listening", error, new Fields());
    }

    @Override
    public void opened(long opened, long listener, String peer) {
        conn = opened;
        size = 0;
        sum = 0;
        written = 0;
        say("opened", peer, Fields.of("accepted", listener != 0 ? 1 : 0));
    }

    @Override
    public void received(long from, byte[] data) {
        size += data.length;
        sum = checksum(data, sum);
        say("received", Fields.of("size", size, "sum", sum));
    }

    @Override
    public void drained(long which) {
        say("drained", new Fields());
    }

    @Override
    public void closed(long which, String error) {
        say("closed", error, new Fields());
    }

    @Override
    public void wake() {
        say("woke", Fields.of("late", now - deadline));
    }

    @Override
    public Fields look() {
        return Fields.of("node", Fields.of("value", value, "text", text));
    }

    @Override
    public void request(Request request) {
        probe("request");
        boolean stale = options.text("bug").equals("stale") && Set.of("get", "read").contains(request.op);
        long previous = store.getOrDefault(request.key, 0L);
        if (!name.equals("n1") && !stale) {
            request.fail("n1");
            return;
        }
        switch (request.op) {
        case "get" -> request.reply(previous);
        case "put" -> {
            store.put(request.key, request.value);
            if (request.value == 13) {
                request.lose();
            } else {
                request.reply();
            }
        }
        case "cas" -> {
            store.put(request.key, previous == request.expected ? request.value : previous);
            request.reply(previous);
        }
        case "append" -> {
            log.add(request.value);
            request.reply(log.size() - 1);
        }
        default -> request.reply(log);
        }
    }

    private static final class Limits implements TerrariumSim.Checks {
        private final long allowed;
        private long starts;
        private long crashes;

        Limits(Fields options) {
            allowed = options.number("crashes");
        }

        @Override
        public void saw(String trace, String process, long now, Fields fields) throws Violation {
            starts += trace.equals("start") ? 1 : 0;
            crashes += trace.equals("crash") ? 1 : 0;
            if (trace.equals("assigned") && fields.number("number") == 666) {
                throw new Violation("harmless",
                        process + " was assigned 666 " + fields.text("text") + " at " + now + " µs");
            }
            if (trace.equals("end") && crashes > allowed) {
                throw new Violation("few-crashes", starts + " starts and " + crashes + " crashes");
            }
        }
    }

    private static void resign(Altered altered) {
        if (altered.data != null) {
            altered.data = pattern(0, altered.data.length + altered.fields.number("term"));
        } else {
            altered.fields.put("text", altered.kind + " " + altered.fields.number("number") + " of " + altered.from
                    + " for " + altered.to + " by " + String.join("+", altered.faulty));
        }
    }

    private static Verdict equal(Map<String, Conform> up, Fields arguments) {
        String last = null;
        for (Conform node : up.values()) {
            if (node.value != arguments.number("number")) {
                return Verdict.fails(node.name + " has " + node.value);
            }
            last = node.name;
        }
        return Verdict.holds(last);
    }

    /** Each word is NAME for a number, NAME:KIND or NAME:CHOICE|CHOICE. The folder is optional. */
    private static List<Fields> params(String words) {
        List<Fields> params = new ArrayList<>();
        for (String word : words.isEmpty() ? new String[0] : words.split(" ")) {
            String[] parts = (word + ":number").split(":");
            params.add(word.equals("folder")
                    ? Fields.of("name", word, "kind", "choice", "words", "data|log|conf", "optional", true,
                            "standard", "data")
                    : parts[1].contains("|") ? Fields.of("name", parts[0], "kind", "choice", "words", parts[1])
                    : Fields.of("name", parts[0], "kind", parts[1]));
        }
        return params;
    }

    public static void main(String[] args) throws Exception {
        Fields verbs = Fields.of(
                "freplace", "file:word size folder",
                "fappend", "file:word offset size folder",
                "fscribble", "file:word offset size folder",
                "fsync", "file:word folder",
                "ftruncate", "file:word size folder",
                "frename", "file:word to:word folder",
                "fremove", "file:word folder",
                "fread", "file:word offset size folder",
                "note", "to:word number text:text",
                "blob", "to:word term size",
                "listen", "address:word",
                "dial", "address:word limit:time",
                "stream", "size",
                "throttle", "how:stop|go",
                "drain", "",
                "hangup", "how:orderly|reset",
                "sleep", "time:time",
                "quit", "code why:text",
                "assign", "number",
                "echo", "fate:ok|failed|unknown text:text",
                "garble", "",
                "roll", "count",
                "dice", "",
                "explode", "where:own|sdk");
        verbs.replaceAll((verb, words) -> Fields.of("params", params((String) words)));
        TerrariumSim.main(Conform.class, args, Conform::new, Limits::new, Fields.of(
                "guest", "conform",
                "summary", "exercises every operation of an SDK",
                "processes", "n",
                "options", List.of(
                        Map.of("name", "crashes", "kind", "number", "standard", "100"),
                        Map.of("name", "bug", "kind", "choice", "words", "none|stale", "standard", "none",
                                "planted", true)),
                "verbs", verbs,
                "messages", Fields.of("NOTE", List.of("number"), "BLOB", List.of("term")),
                "traces", Fields.of("file", List.of("folder", "size", "sum"), "replaced", List.of(),
                        "unclaimed", List.of(), "noted", List.of("number"), "unpacked", List.of("term", "size", "sum"),
                        "listening", List.of(), "opened", List.of("accepted"), "received", List.of("size", "sum"),
                        "drained", List.of(), "closed", List.of(), "woke", List.of("late"),
                        "assigned", List.of("number"), "garbled", List.of()),
                "states", List.of("zero", "set"),
                "roles", Map.of("setter", "set"),
                "checks", Fields.of("harmless", "no process is assigned 666",
                        "few-crashes", "the crashes do not exceed the option crashes"),
                "conditions", Map.of("equal", new Condition("every running process has the value {number}",
                        params("number"), Conform::equal)),
                "probes", List.of("request", "never reached"),
                "buggify", List.of("rare", "unused"),
                "byzantine", Map.of("resign", (Resigner) Conform::resign),
                "service", Map.of("kind", System.getenv().getOrDefault("CONFORM_SERVICE", "kv"))));
    }
}
