import com.sun.management.UnixOperatingSystemMXBean;
import java.lang.management.ManagementFactory;
import java.nio.file.Files;
import java.nio.file.Path;

/** Prints what the JDK reports, in a form that is the same on every Linux. usage: FOLDER */
public class Machine {
    public static void main(String[] words) throws Exception {
        var store = Files.getFileStore(Path.of(words[0]));
        var system = (UnixOperatingSystemMXBean) ManagementFactory.getOperatingSystemMXBean();
        var child = new ProcessBuilder("cat").start();
        System.out.println("store " + store.isReadOnly() + " " + (store.getUsableSpace() > 0));
        System.out.println("here " + (Files.getFileStore(Path.of(".")).getTotalSpace() > 0));
        System.out.println("descriptors " + (system.getOpenFileDescriptorCount() > 3));
        System.out.println("memory " + (system.getCommittedVirtualMemorySize() > 0));
        System.out.println("load " + (system.getProcessCpuLoad() >= 0));
        System.out.println("thread " + (ManagementFactory.getThreadMXBean().getCurrentThreadUserTime() >= 0));
        System.out.println("children " + ProcessHandle.current().children().count() + " " + child.info().command());
    }
}
