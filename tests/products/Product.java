import java.io.BufferedReader;
import java.io.InputStreamReader;
import java.io.PrintStream;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;

/**
 * A product's servers and its load, in one JVM. product.py sends one command per line, and reads one line for each.
 * Everything that the product prints goes to standard error.
 */
abstract class Product {
    interface Step {
        void run(int number) throws Exception;
    }

    /** Repeats a step with the numbers 0, 1, 2 and so on, and records which ones the product acknowledged. */
    final class Load extends Thread {
        final List<Integer> acknowledged = new CopyOnWriteArrayList<>();
        private final int pauseMs;
        private final Step step;
        private volatile int failed;

        Load(String name, int pauseMs, Step step) {
            super(name);
            this.pauseMs = pauseMs;
            this.step = step;
            loads.add(this);
        }

        @Override
        public void run() {
            for (int number = 0; !stopped; number++) {
                try {
                    step.run(number);
                    acknowledged.add(number);
                } catch (Exception e) {
                    failed++;
                    System.err.println("step " + number + " of the load '" + getName() + "' failed: " + e);
                }
                pause(pauseMs);
            }
        }
    }

    private static final int PROGRESS_STEPS = 4;
    private final List<Load> loads = new ArrayList<>();
    private volatile boolean stopped;

    /** Starts the product and creates its loads. */
    abstract void start(String[] arguments) throws Exception;

    /** Returns one sentence for each acknowledged operation that is lost, and for each violated guarantee. */
    abstract List<String> check() throws Exception;

    /** Deletes a znode that the product depends on. The next check must notice that. */
    abstract void deleteZnode() throws Exception;

    static void pause(int ms) {
        try {
            Thread.sleep(ms);
        } catch (InterruptedException e) {
            throw new IllegalStateException(e);
        }
    }

    private String awaitProgress() {
        int[] before = loads.stream().mapToInt(load -> load.acknowledged.size()).toArray();
        for (int i = 0; i < before.length; i++) {
            while (loads.get(i).acknowledged.size() < before[i] + PROGRESS_STEPS) {
                pause(20);
            }
        }
        return "ok";
    }

    private String stop() throws InterruptedException {
        stopped = true;
        List<String> counts = new ArrayList<>();
        for (Load load : loads) {
            load.join();
            counts.add(load.getName() + ": " + load.acknowledged.size() + " acknowledged, " + load.failed + " failed");
        }
        return String.join("; ", counts);
    }

    private String execute(String command) throws Exception {
        switch (command) {
        case "progress":
            return awaitProgress();
        case "stop":
            return stop();
        case "check":
            List<String> violations = check();
            return violations.isEmpty() ? "ok" : String.join("; ", violations);
        case "delete":
            deleteZnode();
            return "ok";
        default:
            throw new IllegalArgumentException("unknown command: " + command);
        }
    }

    final void serve(String[] arguments) {
        PrintStream replies = System.out;
        System.setOut(System.err);
        try {
            start(arguments);
            loads.forEach(Thread::start);
            BufferedReader commands = new BufferedReader(new InputStreamReader(System.in));
            for (String command = commands.readLine(); command != null; command = commands.readLine()) {
                replies.println(execute(command));
            }
        } catch (Throwable e) {
            e.printStackTrace();
        }
        Runtime.getRuntime().halt(1); // The products' own threads would keep the JVM alive.
    }
}
