import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.BufferedInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.net.ServerSocket;
import java.net.Socket;
import java.util.Map;

/** The protocol of held-out/systems/client.py, which all servers share. */
final class Kv {
    static final int PORT = 7000;
    static final int TIMEOUT_SECONDS = 5;

    interface Engine {
        /** Returns the reply. After an exception, the outcome is unknown. */
        String execute(String request) throws Exception;
    }

    static boolean isRead(String request) {
        return request.startsWith("get ");
    }

    static String apply(Map<String, String> values, String request) {
        String[] words = request.split(" ");
        String found = values.getOrDefault(words[1], "0");
        if (words[0].equals("put") || (words[0].equals("cas") && number(found).equals(words[2]))) {
            values.put(words[1], words[words.length - 1]);
        }
        return "ok " + found;
    }

    /** Ends the process, whose other threads would otherwise keep it alive. */
    static void halt(Throwable cause) {
        System.err.println("fatal: " + cause);
        Runtime.getRuntime().halt(1);
    }

    static void serve(Engine engine) throws IOException {
        try (ServerSocket listener = new ServerSocket(PORT)) {
            System.err.println("serving");
            while (true) {
                Socket connection = listener.accept();
                new Thread(() -> converse(engine, connection)).start();
            }
        }
    }

    private static String number(String value) {
        int padding = value.indexOf('.');
        return padding < 0 ? value : value.substring(0, padding);
    }

    private static void converse(Engine engine, Socket connection) {
        try (connection) {
            InputStream input = new BufferedInputStream(connection.getInputStream());
            for (String request = readLine(input); request != null; request = readLine(input)) {
                connection.getOutputStream().write((reply(engine, request) + "\n").getBytes(UTF_8));
            }
        } catch (IOException e) {
            // The client connects again.
        }
    }

    /** Unlike BufferedReader, this drops an incomplete last line, which would write a shortened value. */
    private static String readLine(InputStream input) throws IOException {
        ByteArrayOutputStream line = new ByteArrayOutputStream();
        for (int next = input.read(); next != '\n'; next = input.read()) {
            if (next < 0) {
                return null;
            }
            line.write(next);
        }
        return line.toString(UTF_8);
    }

    private static String reply(Engine engine, String request) {
        try {
            return engine.execute(request);
        } catch (Exception e) {
            return "error " + e.toString().replace('\n', ' ');
        }
    }
}
