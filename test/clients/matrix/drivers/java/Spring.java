// Tests Spring Kafka: Spring BOOTSTRAP PREFIX FEATURE… prints one JSON line per feature. It covers KafkaTemplate, a listener with
// two threads, and a listener whose record succeeds after two failures.
import java.util.*;
import java.util.concurrent.*;
import java.util.concurrent.atomic.AtomicInteger;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.common.serialization.*;
import org.springframework.context.annotation.*;
import org.springframework.kafka.annotation.*;
import org.springframework.kafka.config.*;
import org.springframework.kafka.core.*;
import org.springframework.kafka.listener.DefaultErrorHandler;
import org.springframework.util.backoff.FixedBackOff;

public class Spring {
  static final Map<String, Object> CONNECTION = new HashMap<>();
  static final BlockingQueue<String> received = new LinkedBlockingQueue<>();
  static final BlockingQueue<String> retried = new LinkedBlockingQueue<>();
  static final AtomicInteger tries = new AtomicInteger();
  static AnnotationConfigApplicationContext context;

  @Configuration
  @EnableKafka
  public static class Application {
    @Bean
    public KafkaAdmin admin() {
      return new KafkaAdmin(CONNECTION);
    }

    @Bean
    public NewTopic lines() {
      return TopicBuilder.name(System.getProperty("prefix") + "-lines").partitions(3).replicas(3).build();
    }

    @Bean
    public NewTopic troubles() {
      return TopicBuilder.name(System.getProperty("prefix") + "-troubles").partitions(1).replicas(3).build();
    }

    @Bean
    public KafkaTemplate<String, String> template() {
      Map<String, Object> config = new HashMap<>(CONNECTION);
      config.put("acks", "all");
      return new KafkaTemplate<>(new DefaultKafkaProducerFactory<>(config, new StringSerializer(), new StringSerializer()));
    }

    @Bean
    public ConcurrentKafkaListenerContainerFactory<String, String> kafkaListenerContainerFactory() {
      Map<String, Object> config = new HashMap<>(CONNECTION);
      config.put("auto.offset.reset", "earliest");
      ConcurrentKafkaListenerContainerFactory<String, String> factory = new ConcurrentKafkaListenerContainerFactory<>();
      factory.setConsumerFactory(new DefaultKafkaConsumerFactory<>(config, new StringDeserializer(), new StringDeserializer()));
      factory.setCommonErrorHandler(new DefaultErrorHandler(new FixedBackOff(100, 5)));
      return factory;
    }

    @KafkaListener(id = "lines", groupId = "${prefix}-lines", topics = "${prefix}-lines", concurrency = "2")
    public void onLine(String line) {
      received.add(line);
    }

    @KafkaListener(id = "troubles", groupId = "${prefix}-troubles", topics = "${prefix}-troubles")
    public void onTrouble(String line) {
      if (tries.incrementAndGet() < 3) throw new IllegalStateException("not yet");
      retried.add(line);
    }
  }

  public static void main(String[] args) {
    CONNECTION.put("bootstrap.servers", args[0]);
    System.setProperty("prefix", args[1]);
    Trying.features(args, Map.of("listener", name -> listen(template(), args[1]), "retry", name -> retry(template(), args[1])));
  }

  /** The application is started on first use. */
  @SuppressWarnings("unchecked")
  static KafkaTemplate<String, String> template() {
    if (context == null) context = new AnnotationConfigApplicationContext(Application.class);
    return context.getBean(KafkaTemplate.class);
  }

  static void listen(KafkaTemplate<String, String> template, String prefix) throws Exception {
    Set<String> sent = new HashSet<>();
    for (int i = 0; i < 50; i++) {
      sent.add("line " + i);
      template.send(prefix + "-lines", "key " + i, "line " + i);
    }
    template.flush();
    Set<String> read = new HashSet<>();
    while (read.size() < sent.size()) {
      String line = received.poll(60, TimeUnit.SECONDS);
      if (line == null) throw new Exception("only " + read.size() + " of " + sent.size() + " records came");
      read.add(line);
    }
  }

  static void retry(KafkaTemplate<String, String> template, String prefix) throws Exception {
    template.send(prefix + "-troubles", "trouble");
    template.flush();
    if (!"trouble".equals(retried.poll(60, TimeUnit.SECONDS))) throw new Exception("the record was not tried again");
  }
}
