# Tests Kafka's tools with --command-config against a cluster with TLS, SASL, ACLs and quotas. Sourced by run.sh.
secured=$work/secured
"$node" "$jackdaw" dev up --detach --secure --brokers 1 --data-dir "$secured" --port $((31000 + RANDOM % 900)) \
  --set authorizer.class.name=StandardAuthorizer --set super.users=User:admin --set group.initial.rebalance.delay.ms=0 \
  --set delegation.token.secret.key=known-to-brokers > "$work/secured.log" 2>&1 || cat "$work/secured.log" >&2
admin=$secured/security/client.properties
on_secured=(--bootstrap-server "$(sed -n 's/^bootstrap.servers=//p' "$admin" | tr -d '\\')")
# as FILE CLASS ARGUMENTS…
as() { tool "$2" "${on_secured[@]}" --command-config "$1" "${@:3}"; }

# login_of NAME PASSWORD [OPTIONS]: creates a copy of the admin's client config with other credentials.
login_of() {
  grep -v '^sasl.jaas.config' "$admin"
  echo "sasl.jaas.config=org.apache.kafka.common.security.scram.ScramLoginModule required username=\"$1\" password=\"$2\" ${3:-};"
}
alice=$work/alice.properties
login_of alice her-secret > "$alice"
login_of alice a-guess > "$work/wrong.properties"

expect "secured: configs users --alter" 'Completed updating config for user alice' '!her-secret' -- \
  as "$admin" ConfigCommand --alter --entity-type users --entity-name alice --add-config 'SCRAM-SHA-512=[password=her-secret]'
expect "secured: configs users --alter with quotas" 'Completed updating config for user alice' -- \
  as "$admin" ConfigCommand --alter --entity-type users --entity-name alice --add-config producer_byte_rate=1048576
expect "secured: configs users --describe" "user-principal 'alice' are producer_byte_rate=1048576" \
  "SCRAM credential configs for user-principal 'alice' are SCRAM-SHA-512=iterations=" -- \
  as "$admin" ConfigCommand --describe --entity-type users --entity-name alice
expect "secured: topics --create" 'Created topic orders' -- as "$admin" TopicCommand --create --topic orders --partitions 2
expect "secured: acls --add --producer" 'Adding ACLs for resource' 'principal=User:alice, host=\*, operation=WRITE' -- \
  as "$admin" AclCommand --add --allow-principal User:alice --producer --topic orders
expect "secured: acls --add --consumer" 'resourceType=GROUP, name=billing' 'operation=READ' -- \
  as "$admin" AclCommand --add --allow-principal User:alice --consumer --topic orders --group billing
expect "secured: acls --list" 'resourceType=TOPIC, name=orders' 'operation=WRITE, permissionType=ALLOW' -- \
  as "$admin" AclCommand --list --topic orders
secured_producer() { printf 'one\ntwo\n' | as "$alice" ConsoleProducer --topic orders; }
expect "secured: console-producer" '!ERROR|Exception' -- secured_producer
expect "secured: console-consumer" '^one$' '^two$' 'Processed a total of 2 messages' -- \
  as "$alice" consumer.ConsoleConsumer --topic orders --group billing --from-beginning --max-messages 2 --timeout-ms 20000
expect "secured: consumer-groups --describe" 'billing +orders' -- \
  as "$alice" consumer.group.ConsumerGroupCommand --describe --group billing
expect "secured: consumer-groups of others" 'GroupAuthorizationException' -- \
  as "$alice" consumer.group.ConsumerGroupCommand --describe --group payroll
expected_code=1 expect "secured: topics --create without the right" 'Topic authorization failed' -- \
  as "$alice" TopicCommand --create --topic others
expected_code=1 expect "secured: topics --list with a wrong password" \
  'Authentication failed during authentication due to invalid credentials' -- \
  as "$work/wrong.properties" TopicCommand --list

expect "secured: delegation-tokens --create" 'TOKENID +HMAC' 'User:alice' -- \
  as "$alice" DelegationTokenCommand --create --max-life-time-period -1 --renewer-principal User:alice
read -r token_id hmac _ < <(tail -n 1 <<< "${output:-}")
login_of "$token_id" "$hmac" 'tokenauth="true"' > "$work/token.properties"
expect "secured: topics --list with a token" '^orders$' -- as "$work/token.properties" TopicCommand --list
expect "secured: delegation-tokens --describe" "$token_id" -- \
  as "$alice" DelegationTokenCommand --describe --owner-principal User:alice
expect "secured: delegation-tokens --renew" 'Completed renew operation' -- \
  as "$alice" DelegationTokenCommand --renew --renew-time-period -1 --hmac "$hmac"
expect "secured: delegation-tokens --expire" 'Completed expire operation' -- \
  as "$alice" DelegationTokenCommand --expire --expiry-time-period -1 --hmac "$hmac"
expect "secured: acls --remove" '!principal=User:alice' -- \
  as "$admin" AclCommand --remove --force --allow-principal User:alice --producer --topic orders
expect "secured: configs users --delete-config" 'Completed updating' -- \
  as "$admin" ConfigCommand --alter --entity-type users --entity-name alice --delete-config 'SCRAM-SHA-512'
"$node" "$jackdaw" dev down --data-dir "$secured" > "$work/down.log" 2>&1 || cat "$work/down.log" >&2
