package terrarium.testing;

import java.io.ByteArrayOutputStream;
import java.io.File;
import java.io.FileInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.net.HttpURLConnection;
import java.net.Proxy;
import java.net.URL;
import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * A ZooKeeper ensemble with fault injection. It runs in a child process, <code>terrarium test-server</code>.
 *
 * <p>The <code>terrarium</code> program must be on PATH, or the environment variable TERRARIUM must contain its path.
 * Terrarium's docs/your-system/test-server.md lists the fault injection commands.
 *
 * <p>{@link #close()} fails if a fault never fired. Begin a command with "optional" if it need not fire.
 *
 * <p>This class needs only the JDK. {@link Terrarium} wraps it as a JUnit 5 extension.
 */
public class Ensemble implements AutoCloseable {
    private static final Pattern ADDRESSES = Pattern.compile("\"connect\":\"([^\"]*)\",\"control\":\"([^\"]*)\"");
    private static final int ENDED_BY_SIGTERM = 143; // the exit code of a wrapper script

    private final List<String> options;
    private Process process;
    private InputStream errors; // the server's standard error
    private String hosts;
    private String control;

    /** Creates an ensemble without starting it. The options are passed to <code>terrarium test-server</code>. */
    protected Ensemble(List<String> options) {
        this.options = new ArrayList<>(options);
    }

    /** Starts an ensemble. The options are passed to <code>terrarium test-server</code>. */
    public static Ensemble start(String... options) {
        Ensemble ensemble = new Ensemble(Arrays.asList(options));
        ensemble.start();
        return ensemble;
    }

    final synchronized void start() {
        if (process != null) {
            return;
        }
        List<String> command = new ArrayList<>(Arrays.asList(program(), "test-server", "--json"));
        command.addAll(options);
        try {
            File log = File.createTempFile("terrarium", ".log"); // a full pipe would block the server
            Process started;
            try {
                started = new ProcessBuilder(command).redirectError(log).start();
                errors = new FileInputStream(log);
            } finally {
                log.delete();
            }
            String line = firstLine(started.getInputStream());
            Matcher addresses = ADDRESSES.matcher(line);
            if (!addresses.find()) {
                end(started);
                String output = (line + newOutput()).trim();
                errors.close();
                throw new IllegalStateException("terrarium test-server did not start: " + output);
            }
            hosts = addresses.group(1);
            control = addresses.group(2);
            process = started;
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private static String program() {
        String given = System.getenv("TERRARIUM");
        if (given != null && !given.isEmpty()) {
            if (!new File(given).canExecute()) {
                throw new IllegalStateException("the variable TERRARIUM is not the path of a program: " + given);
            }
            return given;
        }
        for (String folder : System.getenv().getOrDefault("PATH", "").split(File.pathSeparator)) {
            File file = new File(folder, "terrarium");
            if (file.isFile() && file.canExecute()) {
                return file.getPath();
            }
        }
        throw new IllegalStateException("cannot find the program terrarium on PATH: install Terrarium, "
                + "or set TERRARIUM to its path");
    }

    // InputStream.readAllBytes() needs Java 9.
    private static String readAll(InputStream from) throws IOException {
        ByteArrayOutputStream all = new ByteArrayOutputStream();
        byte[] buffer = new byte[8192];
        for (int count = from.read(buffer); count >= 0; count = from.read(buffer)) {
            all.write(buffer, 0, count);
        }
        return new String(all.toByteArray(), StandardCharsets.UTF_8);
    }

    private static String firstLine(InputStream from) throws IOException {
        StringBuilder line = new StringBuilder();
        int next = from.read();
        while (next >= 0 && next != '\n') {
            line.append((char) next);
            next = from.read();
        }
        return line.append('\n').toString();
    }

    /** Returns the connect string: the HOST:PORT of each server, separated by commas. */
    public String hosts() {
        requireRunning();
        return hosts;
    }

    /** An alias of {@link #hosts()}. */
    public String connectString() {
        return hosts();
    }

    /**
     * Runs a command such as "crash leader for 2s", and returns when it has taken effect.
     *
     * @throws IllegalArgumentException if the test server rejects the command; the message gives the reason
     */
    public void act(String command) {
        ask("POST", "/do", command);
    }

    /** Injects a fault into the next matching request, for example "create below /lock: commit, no reply". */
    public void next(String requestAndOutcome) {
        act("next " + requestAndOutcome);
    }

    /** Saves the state of the whole ensemble under a name. */
    public void save(String name) {
        ask("POST", "/save/" + escape(name), "");
    }

    /** Restores a saved state. All clients are disconnected, and sessions created after the save expire. */
    public void back(String name) {
        ask("POST", "/back/" + escape(name), "");
    }

    /** Returns the timeline, which has one line for each request, fault and server event. */
    public String story() {
        return ask("GET", "/story", "");
    }

    /** Returns the requests and faults as a scenario that <code>terrarium sim run</code> can replay. */
    public String scenario() {
        return ask("GET", "/scenario", "");
    }

    /**
     * Discards the pending faults, and prints the server's warnings.
     *
     * @throws AssertionError if a fault since the last check never fired; the message names it
     */
    public void checkFaults() {
        String report = ask("POST", "/faults/clear", "");
        System.err.print(newOutput());
        StringBuilder failures = new StringBuilder();
        for (String command : strings(report, "unfired")) {
            failures.append("this fault never fired: ").append(command).append('\n');
        }
        for (String command : strings(report, "partly_fired")) {
            String line = "this fault fired less often than planned: " + command;
            if (options.lastIndexOf("--strict") >= options.lastIndexOf("--no-strict")) {
                failures.append(line).append('\n');
            } else {
                System.err.println("warning: " + line);
            }
        }
        if (failures.length() > 0) {
            throw new AssertionError(failures
                    + "Check its operation and path, or begin the command with \"optional\" if it need not fire.");
        }
    }

    /** Returns a member of the fault report that is an array of strings. The JDK has no JSON parser. */
    private static List<String> strings(String json, String member) {
        String start = "\"" + member + "\":[";
        if (!json.contains(start)) {
            throw new IllegalStateException("the fault report has no member " + member + ": " + json);
        }
        List<String> all = new ArrayList<>();
        for (int at = json.indexOf(start) + start.length(); json.charAt(at) != ']'; at++) {
            if (json.charAt(at) == '"') {
                StringBuilder one = new StringBuilder();
                for (at++; json.charAt(at) != '"'; at++) {
                    if (json.startsWith("\\\"", at) || json.startsWith("\\\\", at)) {
                        at++; // control characters keep their escapes, which are easier to read
                    }
                    one.append(json.charAt(at));
                }
                all.add(one.toString());
            }
        }
        return all;
    }

    private static String escape(String name) {
        try {
            return URLEncoder.encode(name, "UTF-8").replace("+", "%20");
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    final boolean isRunning() {
        return process != null;
    }

    private void requireRunning() {
        if (!isRunning()) {
            throw new IllegalStateException("the ensemble is not running");
        }
    }

    private String ask(String method, String path, String body) {
        requireRunning();
        try {
            HttpURLConnection connection = (HttpURLConnection) new URL(control + path).openConnection(Proxy.NO_PROXY);
            connection.setRequestMethod(method);
            if (method.equals("POST")) {
                connection.setDoOutput(true);
                connection.getOutputStream().write(body.getBytes(StandardCharsets.UTF_8));
            }
            boolean good = connection.getResponseCode() == HttpURLConnection.HTTP_OK;
            try (InputStream response = good ? connection.getInputStream() : connection.getErrorStream()) {
                String text = response == null ? "" : readAll(response);
                if (!good) {
                    throw new IllegalArgumentException((body.isEmpty() ? path : body) + ": " + text.trim());
                }
                return text;
            }
        } catch (IOException e) {
            throw new UncheckedIOException(hasExited() ? new IOException(exitMessage(), e) : e);
        }
    }

    /** Returns the server's standard error since the last call. */
    private String newOutput() {
        try {
            return readAll(errors);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private boolean hasExited() {
        try {
            return process.waitFor(5, TimeUnit.SECONDS); // its sockets close shortly before it has an exit code
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            return !process.isAlive();
        }
    }

    private String exitMessage() {
        return "terrarium exited with status " + process.exitValue() + ": " + newOutput();
    }

    private static void end(Process process) {
        process.destroy();
        boolean interrupted = false;
        while (process.isAlive()) {
            try {
                process.waitFor();
            } catch (InterruptedException e) {
                interrupted = true;
            }
        }
        if (interrupted) {
            Thread.currentThread().interrupt();
        }
    }

    /**
     * Stops the ensemble and frees its ports.
     *
     * @throws AssertionError if a fault never fired
     * @throws UncheckedIOException if the server exited early, or could not store a recording or its data
     */
    @Override
    public synchronized void close() {
        if (process == null) {
            return;
        }
        try (InputStream log = errors) {
            try {
                checkFaults();
            } finally {
                end(process);
            }
            if (process.exitValue() != 0 && process.exitValue() != ENDED_BY_SIGTERM) {
                throw new IOException(exitMessage());
            }
            System.err.print(readAll(log));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        } finally {
            process = null;
        }
    }
}
