// A metrics reporter that discards client telemetry. Kafka advertises the telemetry APIs only if it has such a plug-in.
import java.util.List;
import java.util.Map;
import org.apache.kafka.common.metrics.KafkaMetric;
import org.apache.kafka.common.metrics.MetricsReporter;
import org.apache.kafka.server.telemetry.ClientTelemetryExporter;
import org.apache.kafka.server.telemetry.ClientTelemetryExporterProvider;

public class DiscardingExporter implements MetricsReporter, ClientTelemetryExporterProvider {
  public ClientTelemetryExporter clientTelemetryExporter() {
    return (context, payload) -> payload.data();
  }

  public void configure(Map<String, ?> configs) {}

  public void init(List<KafkaMetric> metrics) {}

  public void metricChange(KafkaMetric metric) {}

  public void metricRemoval(KafkaMetric metric) {}

  public void close() {}
}
