import java.io.BufferedReader;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.InputStreamReader;
import java.io.PrintStream;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.Base64;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.locks.LockSupport;
import org.apache.kafka.common.utils.internals.Exit;

/**
 * Runs Kafka's tools one after another in one JVM, because starting a JVM costs many times more than most tools' work.
 *
 * The argument is the tools' jar, which must not be on the class path. Each invocation loads it again, so that no static field
 * carries over. A request is a line of comma-separated Base64 fields: the main class, standard input, and the arguments. The response
 * is a line with the exit code, and with standard output and standard error in Base64. If the tool calls System.exit, the
 * response has no code, and the JVM exits with it.
 */
public final class ToolRunner {
    public static void main(String[] args) throws Exception {
        URL[] toolsJar = {Path.of(args[0]).toUri().toURL()};
        BufferedReader requests = new BufferedReader(new InputStreamReader(System.in, StandardCharsets.US_ASCII));
        PrintStream responses = System.out;
        ByteArrayOutputStream stdout = new ByteArrayOutputStream();
        ByteArrayOutputStream stderr = new ByteArrayOutputStream();
        System.setOut(new PrintStream(stdout, true, StandardCharsets.UTF_8));
        System.setErr(new PrintStream(stderr, true, StandardCharsets.UTF_8));
        Runtime.getRuntime().addShutdownHook(new Thread(() -> responses.println("," + base64(stdout) + "," + base64(stderr))));
        for (String line = requests.readLine(); line != null; line = requests.readLine()) {
            List<byte[]> fields = Arrays.stream(line.split(",", -1)).map(Base64.getDecoder()::decode).toList();
            String[] toolArgs = fields.stream().skip(2).map(ToolRunner::text).toArray(String[]::new);
            System.setIn(new ByteArrayInputStream(fields.get(1)));
            stdout.reset();
            stderr.reset();
            int code = run(new URLClassLoader(toolsJar), text(fields.get(0)), toolArgs);
            responses.println(code + "," + base64(stdout) + "," + base64(stderr));
        }
        Runtime.getRuntime().halt(0);
    }

    /** Returns the code with which the tool's own JVM would have exited, after running its shutdown hooks. */
    private static int run(ClassLoader loader, String className, String[] args) {
        CompletableFuture<Integer> exitCode = new CompletableFuture<>();
        List<Runnable> shutdownHooks = new CopyOnWriteArrayList<>();
        // Like System.exit, this never returns. An exception would run the tool's error handling instead.
        Exit.Procedure exit = (code, message) -> {
            exitCode.complete(code);
            while (true) LockSupport.park();
        };
        Exit.setExitProcedure(exit);
        Exit.setHaltProcedure(exit);
        Exit.setShutdownHookAdder((name, hook) -> shutdownHooks.add(hook));
        Thread tool = new Thread(() -> {
            try {
                loader.loadClass(className).getMethod("main", String[].class).invoke(null, (Object) args);
                exitCode.complete(0);
            } catch (ReflectiveOperationException | LinkageError error) {
                error.printStackTrace();
                exitCode.complete(1);
            }
        });
        tool.setContextClassLoader(loader);
        tool.start();
        int code = exitCode.join();
        shutdownHooks.forEach(Runnable::run);
        return code;
    }

    private static String text(byte[] bytes) {
        return new String(bytes, StandardCharsets.UTF_8);
    }

    private static String base64(ByteArrayOutputStream stream) {
        return Base64.getEncoder().encodeToString(stream.toByteArray());
    }
}
