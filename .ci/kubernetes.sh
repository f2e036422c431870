#!/usr/bin/env bash
# Runs a Kubernetes cluster without an image registry. It needs root on Debian, and micromamba for Kubernetes itself.
#
#   kubernetes.sh up [WORKERS]       installs what is missing, and starts the cluster
#   kubernetes.sh load               imports images from standard input, as written by `docker save`
#   kubernetes.sh run COMMAND...     runs a command on the first node, where kubectl, helm and the cluster's DNS names work
#   kubernetes.sh off node-N         powers a worker off: its processes end, and packets to it are dropped without an error
#   kubernetes.sh on node-N          boots that worker again with its images and volumes, unless it is running
#   kubernetes.sh down               stops the cluster, and deletes its data
#
# The first node, named `node`, runs the control plane. It also runs the pods, unless there are workers. The workers node-1,
# node-2 and so on are in zone-1, zone-2 and zone-3 in turn. Clusters with different values of KUBERNETES_NAME can run at once.
#
# Each node has its own network, mount and PID namespaces, and no route to the machine. The first node starts the workers and
# routes their packets, so every process of the cluster ends with that node's first one. Volumes are directories, and keep
# unsynced writes when their node is powered off. Network policies are not enforced, and there are no load balancers.
set -euo pipefail

self=$(realpath "$0")
cluster=${KUBERNETES_NAME:-node}
[[ $cluster =~ ^[a-z0-9]+$ ]] || { echo "KUBERNETES_NAME takes lowercase letters and digits, not '$cluster'" >&2 && exit 2; }
cache=${XDG_CACHE_HOME:-$HOME/.cache}/jackdaw
tools=$cache/kubernetes
dir=$cache/kubernetes-$cluster
control_address=10.88.0.1
pod_range=10.88.0.0/16
service_range=10.89.0.0/16
volume_count=100
# This file exists only in the first node's /run.
control_marker=/run/jackdaw-kubernetes-$cluster
export PATH=$tools/bin:$PATH KUBECONFIG=$dir/admin.yaml KUBECACHEDIR=$dir/cache HELM_CACHE_HOME=$dir/cache

install_tools() {
  local packages=(containernetworking-plugins iptables iproute2 conntrack busybox-static openssl)
  # Docker's own package has both programs, and conflicts with the distribution's.
  command -v containerd >/dev/null || packages+=(containerd)
  command -v runc >/dev/null || packages+=(runc)
  if ! dpkg -s "${packages[@]}" >/dev/null 2>&1; then
    apt-get update -qq
    DEBIAN_FRONTEND=noninteractive apt-get install -y -qq --no-install-recommends "${packages[@]}" >/dev/null
  fi
  [[ -x $tools/bin/kubelet ]] || micromamba create -y -q -p "$tools" -c conda-forge \
    kubernetes-server=1.34 kubernetes-node=1.34 kubernetes-client=1.34 kubernetes-helm etcd coredns >/dev/null
}

# Sets the variables that describe a node. The first node has the number 0.
select_node() {
  number=$1
  node=node-$1
  ((number > 0)) || node=node
  address=10.88.$number.1
  node_dir=$dir/$node
  cgroup=jackdaw-$cluster-$number
}

worker_count() { cat "$dir/workers" 2>/dev/null || echo 0; }

# Prints the numbers of the nodes that run pods.
pod_nodes() { seq "$(($(worker_count) > 0))" "$(worker_count)"; }

# Prints the id of the node's first process, and fails if the node is not running. A worker's id is valid only on the first node.
node_pid() {
  local parent
  parent=$(cat "$node_dir/unshare.pid" 2>/dev/null) && grep -qa "$dir" "/proc/$parent/cmdline" 2>/dev/null && pgrep -P "$parent"
}

# One self-signed certificate is the CA, the API server's identity and every client's.
write_credentials() {
  openssl req -x509 -newkey rsa:2048 -noenc -days 7 -subj /O=system:masters/CN=admin \
    -addext "subjectAltName=IP:$control_address" -keyout "$dir/tls.key" -out "$dir/tls.crt" 2>/dev/null
  kubectl config set-cluster node --server "https://$control_address:6443" --certificate-authority "$dir/tls.crt"
  kubectl config set-credentials admin --client-certificate "$dir/tls.crt" --client-key "$dir/tls.key"
  kubectl config set-context node --cluster node --user admin
  kubectl config use-context node
}

write_node_configs() {
  mkdir -p "$node_dir/cni"
  cat >"$node_dir/cni/bridge.conflist" <<END
{
  "cniVersion": "1.0.0",
  "name": "bridge",
  "plugins": [{
    "type": "bridge", "bridge": "pods", "isDefaultGateway": true, "hairpinMode": true,
    "ipam": { "type": "host-local", "subnet": "10.88.$number.0/24", "dataDir": "$node_dir/addresses" }
  }]
}
END
  cat >"$node_dir/containerd.toml" <<END
version = 2
root = "$node_dir/containerd"
disabled_plugins = ["io.containerd.internal.v1.opt"]
[plugins."io.containerd.grpc.v1.cri"]
sandbox_image = "localhost/sandbox:latest"
restrict_oom_score_adj = true
cni = { bin_dir = "/usr/lib/cni", conf_dir = "$node_dir/cni" }
END
  cat >"$node_dir/kubelet.yaml" <<END
apiVersion: kubelet.config.k8s.io/v1beta1
kind: KubeletConfiguration
authentication:
  x509: { clientCAFile: $dir/tls.crt }
cgroupRoot: /$cgroup
clusterDNS: [$control_address]
clusterDomain: cluster.local
evictionHard: { memory.available: 100Mi }
failSwapOn: false
imageGCHighThresholdPercent: 100
nodeLeaseDurationSeconds: 20
oomScoreAdj: 0
resolvConf: ''
volumePluginDir: $node_dir/volume-plugins
END
}

write_dns_configs() {
  # kubeadm's cache times. A restarted pod's old address stays in the cache for up to 30 s.
  cat >"$dir/Corefile" <<END
cluster.local {
  kubernetes {
    kubeconfig $KUBECONFIG
    ttl 30
  }
  cache 30
}
END
  echo "nameserver $control_address" >"$dir/resolv.conf"
}

isolate_node() {
  local path
  hostname "$node"
  ip link set lo up
  # Without a fixed MAC address, a bridge's address changes as pods come and go.
  ip link add pods address 02:00:00:00:00:01 type bridge
  ip address add "$address/24" dev pods
  ip link set pods up
  echo 1 >/proc/sys/net/ipv4/ip_forward
  for path in /run /var/lib/kubelet /var/lib/cni /var/log; do mount --mkdir -t tmpfs tmpfs "$path"; done
  path=$(realpath -m /etc/resolv.conf)
  [[ -e $path ]] || install -D /dev/null "$path"
  mount --bind "$dir/resolv.conf" "$path"
  # The kubelet writes these kernel parameters, which no namespace covers. It gets scratch files instead.
  for path in /proc/sys/{vm/{overcommit_memory,panic_on_oom},kernel/{panic,panic_on_oops,keys/root_max{keys,bytes}}}; do
    cp "$path" "/run/${path##*/}"
    mount --bind "/run/${path##*/}" "$path"
  done
  mount --make-rshared /
}

cgroup_directories() { findmnt --list --noheadings --output TARGET --types cgroup,cgroup2 | sed "s|\$|/$cgroup|"; }

create_cgroups() {
  local path
  for path in $(cgroup_directories); do
    mkdir -p "$path"
    # A new cpuset of cgroup v1 is empty.
    [[ ! -e $path/../cpuset.mems ]] || cp "$path"/../cpuset.{cpus,mems} "$path"
    # The weight that the kubelet gives to all pods together on an ordinary node.
    [[ ! -e $path/cpu.shares ]] || echo $(($(nproc) * 1024)) >"$path/cpu.shares"
  done
}

remove_cgroups() {
  local path
  for path in $(cgroup_directories); do
    [[ ! -d $path ]] || find "$path" -depth -type d -delete
  done
}

# Every pod needs a container that only holds its namespaces.
write_sandbox_image() (
  mkdir "$dir/sandbox"
  cd "$dir/sandbox"
  tar -cf layer.tar -C /bin busybox
  cat >image.json <<END
{
  "os": "linux",
  "architecture": "$(dpkg --print-architecture)",
  "config": { "Cmd": ["/busybox", "sleep", "30d"] },
  "rootfs": { "type": "layers", "diff_ids": ["sha256:$(sha256sum layer.tar | head -c 64)"] }
}
END
  echo '[{ "RepoTags": ["localhost/sandbox:latest"], "Config": "image.json", "Layers": ["layer.tar"] }]' >manifest.json
  tar -cf ../sandbox.tar manifest.json image.json layer.tar
)

print_volumes() {
  local i n count=$((volume_count / $(pod_nodes | wc -l)))
  cat <<END
apiVersion: storage.k8s.io/v1
kind: StorageClass
metadata:
  name: local
  annotations: { storageclass.kubernetes.io/is-default-class: 'true' }
provisioner: kubernetes.io/no-provisioner
allowVolumeExpansion: true
volumeBindingMode: WaitForFirstConsumer
END
  for n in $(pod_nodes); do
    select_node "$n"
    for ((i = 0; i < count; i++)); do
      mkdir -p "$node_dir/volumes/$i"
      cat <<END
---
apiVersion: v1
kind: PersistentVolume
metadata: { name: $node-$i }
spec:
  accessModes: [ReadWriteOnce]
  capacity: { storage: 1Ti }
  local: { path: $node_dir/volumes/$i }
  nodeAffinity:
    required: { nodeSelectorTerms: [matchExpressions: [{ key: kubernetes.io/hostname, operator: In, values: [$node] }]] }
  storageClassName: local
END
    done
  done
}

daemon() { "$@" >>"$node_dir/$1.log" 2>&1 & }

retry() { until "$@"; do sleep 1; done; }

start_node() {
  write_node_configs
  create_cgroups
  setsid unshare --net --uts --mount --pid --mount-proc --kill-child bash "$self" boot "$number" "$dir" \
    >"$node_dir/boot.log" 2>&1 </dev/null &
  echo $! >"$node_dir/unshare.pid"
}

stop_node() {
  local pid
  pid=$(node_pid) || return 0
  kill -KILL "$pid"
  while [[ -e /proc/$pid ]]; do sleep 0.2; done
  rm "$node_dir/unshare.pid"
}

# join_cluster KUBELET-OPTION...
join_cluster() {
  daemon containerd --config "$node_dir/containerd.toml"
  retry ctr version
  ctr -n k8s.io images import "$dir/sandbox.tar"
  retry kubectl get --raw /readyz
  daemon kubelet --kubeconfig "$KUBECONFIG" --config "$node_dir/kubelet.yaml" --node-ip "$address" "$@"
  # With these zeros, kube-proxy does not change the machine's connection tracking.
  daemon kube-proxy --kubeconfig "$KUBECONFIG" --cluster-cidr "$pod_range" --oom-score-adj 0 \
    --conntrack-max-per-core 0 --conntrack-tcp-timeout-close-wait 0 --conntrack-tcp-timeout-established 0
}

boot_first_node() {
  local n taints=() grace=50s
  touch "$control_marker"
  ip route add "$service_range" dev pods
  # Packets to a worker that is off take this route. Without ARP, no sender gets an error.
  ip link add void arp off up type bridge
  ip route add "$pod_range" dev void src "$address"
  # Half the default makes the tests shorter, and still outlasts a client's connect timeout.
  (($(worker_count) == 0)) || taints=(--register-with-taints node-role.kubernetes.io/control-plane:NoSchedule) grace=25s
  daemon etcd --data-dir "$dir/etcd" --unsafe-no-fsync
  # The feature gate copies a node's zone label to its pods, as Kubernetes 1.35 does by default.
  daemon kube-apiserver --etcd-servers http://127.0.0.1:2379 --advertise-address "$address" --authorization-mode RBAC \
    --service-cluster-ip-range "$service_range" --client-ca-file "$dir/tls.crt" --feature-gates PodTopologyLabelsAdmission=true \
    --tls-cert-file "$dir/tls.crt" --tls-private-key-file "$dir/tls.key" \
    --kubelet-client-certificate "$dir/tls.crt" --kubelet-client-key "$dir/tls.key" --kubelet-preferred-address-types InternalIP \
    --service-account-issuer node --service-account-key-file "$dir/tls.key" --service-account-signing-key-file "$dir/tls.key"
  join_cluster "${taints[@]}"
  daemon kube-controller-manager --kubeconfig "$KUBECONFIG" --leader-elect=false --root-ca-file "$dir/tls.crt" \
    --service-account-private-key-file "$dir/tls.key" --flex-volume-plugin-dir "$dir/volume-plugins" \
    --node-monitor-grace-period $grace
  daemon kube-scheduler --kubeconfig "$KUBECONFIG" --leader-elect=false
  daemon coredns -conf "$dir/Corefile"
  for n in $(seq "$(worker_count)"); do (power_on "node-$n"); done
  print_volumes | kubectl create -f -
  for n in $(pod_nodes); do (select_node "$n" && retry kubectl wait "node/$node" --for condition=Ready); done
  retry getent hosts kubernetes.default.svc.cluster.local
  touch "$dir/ready"
}

boot_worker() {
  retry ip link set uplink up
  ip route add default via "$control_address" dev uplink onlink src "$address"
  join_cluster --node-labels "topology.kubernetes.io/zone=zone-$(((number - 1) % 3 + 1))"
}

# A node's first process. `up` limits how long it may take.
boot() {
  [[ $$ == 1 ]] || { echo 'only `up` and `on` run boot' >&2 && exit 2; }
  select_node "$1"
  isolate_node
  if ((number == 0)); then boot_first_node; else boot_worker; fi
  wait
}

up() {
  [[ $1 == [0-9] ]] || { echo "the number of workers is from 0 to 9, not '$1'" >&2 && exit 2; }
  ! node_pid >/dev/null || { echo "Kubernetes is already running; stop it with $0 down" >&2 && exit 1; }
  install_tools
  rm -rf "$dir"
  install -d -m 700 "$dir"
  echo "$1" >"$dir/workers"
  write_credentials >/dev/null
  write_dns_configs
  write_sandbox_image
  start_node
  local deadline=$((SECONDS + 300))
  until [[ -e $dir/ready ]]; do
    if ! kill -0 $! 2>/dev/null || ((SECONDS > deadline)); then
      tail -n 5 "$dir"/node*/*.log >&2
      echo 'Kubernetes did not start' >&2
      exit 1
    fi
    sleep 0.5
  done
  echo "$(kubelet --version) is running, with logs in $dir"
}

# Replaces this process with a command on the selected node.
enter_node() {
  local pid
  pid=$(node_pid) || { echo "$node is not running; start the cluster with $0 up, or a worker with $0 on" >&2 && exit 2; }
  exec nsenter --target "$pid" --net --uts --mount --pid --wdns="$PWD" "$@"
}

select_worker() {
  [[ $1 == node-[1-9] && ${1#node-} -le $(worker_count) ]] ||
    { echo "there is no worker '$1'; the cluster has $(worker_count), named node-1 and so on" >&2 && exit 2; }
  select_node "${1#node-}"
}

power_on() {
  local pid
  select_worker "$1"
  ! node_pid >/dev/null || return 0
  start_node
  until pid=$(node_pid); do
    kill -0 $! || { cat "$node_dir/boot.log" >&2 && exit 1; }
    sleep 0.1
  done
  ip link add "$node" up type veth peer name uplink netns "$pid"
  ip route add "10.88.$number.0/24" via "$address" dev "$node" onlink src "$control_address"
}

power_off() {
  select_worker "$1"
  node_pid >/dev/null || return 0
  # The link goes first, or the worker's kernel would close its connections.
  ip link delete "$node"
  stop_node
  remove_cgroups
}

load() {
  local n archive=$dir/images-$$.tar
  local import=(ctr -n k8s.io images import "$archive")
  cat >"$archive"
  for n in $(pod_nodes); do
    if ((n == 0)); then "${import[@]}"; else (select_node "$n" && enter_node "${import[@]}"); fi >/dev/null
  done
  rm "$archive"
}

down() {
  local n
  stop_node
  for n in $(seq 0 "$(worker_count)"); do (select_node "$n" && remove_cgroups); done
  rm -rf "$dir"
}

select_node 0
case ${1:-} in
  load | run | off | on) [[ -e $control_marker ]] || enter_node bash "$self" "$@" ;;&
  up) up "${2:-0}" ;;
  load | down) "$1" ;;
  run) exec "${@:2}" ;;
  off | on) "power_$1" "${2:-}" ;;
  boot) boot "$2" ;;
  *) sed -n '2,9s/^# \?//p' "$0" >&2 && exit 2 ;;
esac
