# Tests groups with group.protocol=consumer, using Kafka's consumer. Sourced by run.sh.
compile
members() { timeout 300 "${java[@]}" Members "$1" "$BOOTSTRAP" 3; }
expect "a static member is restarted, and the other one does not notice" '^restarted with the same partitions' \
  '^a second one of that name: UnreleasedInstanceIdException' -- members static
expect "members subscribe by a regular expression" '^topics: metrics-cpu metrics-disk metrics-memory$' \
  '^a wrong expression: InvalidRegularExpression' -- members pattern
expect "a group changes its protocol and back while it reads" '^the group was Classic, Consumer, Consumer, Consumer, Classic$' \
  '^every record was read, 0 of' -- members migration
[ -z "${output:-}" ] || grep '^every' <<< "$output"
expect "who keeps partitions is not interrupted when others come and go" '^no callback for kept partitions, no pause' -- \
  members kept
[ -z "${output:-}" ] || grep '^longest' <<< "$output"
