<?php
// Sends one request about the queue `images`, as a short-lived PHP process would, and prints the response.
//
//   php client.php URL add JSON ID ATTEMPTS
//   php client.php URL receive
//   php client.php URL acknowledge|release|reject|extend RECEIPT

function request(string $method, string $url, ?array $body = null): array {
  $http = ['method' => $method, 'header' => 'content-type: application/json', 'ignore_errors' => true];
  if ($body !== null) $http['content'] = json_encode($body);
  $text = file_get_contents($url, false, stream_context_create(['http' => $http]));
  return ['status' => (int) explode(' ', $http_response_header[0])[1], 'body' => json_decode($text, true)];
}

function add(string $url, mixed $data, array $headers): array {
  $cluster = request('GET', "$url/v3/clusters")['body']['data'][0]['cluster_id'];
  $encoded = array_map(fn ($name, $value) => ['name' => $name, 'value' => base64_encode($value)], array_keys($headers), $headers);
  $record = ['value' => ['type' => 'JSON', 'data' => $data], 'headers' => $encoded];
  return request('POST', "$url/v3/clusters/$cluster/topics/images/records", $record);
}

[, $url, $verb] = $argv;
echo json_encode(match ($verb) {
  'add' => add($url, json_decode($argv[3]), ['job-attempts' => $argv[5], 'job-id' => $argv[4]]),
  'receive' => request('POST', "$url/queues/images/receive"),
  default => request('POST', "$url/queues/images/$verb", ['receipt' => $argv[3]]),
});
