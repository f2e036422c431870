# Small and large numbers, and strings that need escaping in a properties file.
config:
  log.retention.hours: 72
  log.retention.bytes: 107374182400
  message.max.bytes: 2097152
  auto.create.topics.enable: false
  unclean.leader.election.enable: 'false'
  log.cleanup.policy: [compact, delete]
  ssl.principal.mapping.rules: 'RULE:^CN=(.*?)\.example$/$1/L, DEFAULT'
