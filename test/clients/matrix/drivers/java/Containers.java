// Starts the image through Testcontainers for Java. test/containers/testcontainers.ts describes the arguments and the output.
import java.util.ArrayList;
import java.util.List;
import java.util.function.Function;
import org.testcontainers.DockerClientFactory;
import org.testcontainers.containers.GenericContainer;
import org.testcontainers.kafka.ConfluentKafkaContainer;
import org.testcontainers.kafka.KafkaContainer;
import org.testcontainers.utility.DockerImageName;

@SuppressWarnings("deprecation")
public class Containers {
    private static List<String> client;

    public static void main(String[] args) throws Exception {
        client = List.of(args).subList(1, args.length);
        var apache = DockerImageName.parse(args[0]).asCompatibleSubstituteFor("apache/kafka");
        var confluent = DockerImageName.parse(args[0]).asCompatibleSubstituteFor("confluentinc/cp-kafka");
        // Connecting to the engine is not part of a container's start.
        DockerClientFactory.instance().client();
        check("KafkaContainer", new KafkaContainer(apache), KafkaContainer::getBootstrapServers);
        check("ConfluentKafkaContainer", new ConfluentKafkaContainer(confluent), ConfluentKafkaContainer::getBootstrapServers);
        check("the older KafkaContainer", new org.testcontainers.containers.KafkaContainer(confluent), one -> one.getBootstrapServers());
        check("the older KafkaContainer with KRaft", new org.testcontainers.containers.KafkaContainer(confluent).withKraft(),
            one -> one.getBootstrapServers());
    }

    private static <T extends GenericContainer<?>> void check(String name, T container, Function<T, String> address) throws Exception {
        try (container) {
            long start = System.nanoTime();
            container.start();
            long elapsedMs = (System.nanoTime() - start) / 1_000_000;
            var command = new ArrayList<>(client);
            command.add(address.apply(container).replace("PLAINTEXT://", ""));
            if (new ProcessBuilder(command).inheritIO().start().waitFor() != 0) throw new AssertionError(container.getLogs());
            System.out.println(name + "\t" + elapsedMs);
        }
    }
}
