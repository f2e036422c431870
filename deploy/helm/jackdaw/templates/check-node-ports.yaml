{{- /* Allocates the new node ports and releases them again. If one is taken, Helm fails before it changes the brokers. */ -}}
{{- $name := include "jackdaw.fullname" . }}
{{- $newPorts := list }}
{{- if and .Values.external.enabled (eq .Values.external.type "NodePort") (include "jackdaw.canLookUp" .) }}
{{- range $i, $port := .Values.external.nodePorts }}
{{- $installed := lookup "v1" "Service" $.Release.Namespace (printf "%s-%d-external" $name $i) | dig "spec" "ports" (list dict) | first }}
{{- if and (lt $i (int $.Values.replicaCount)) (ne (int $port) (int $installed.nodePort)) }}{{ $newPorts = append $newPorts (int $port) }}{{ end }}
{{- end }}
{{- end }}
{{- if $newPorts }}
{{- $annotations := dict
  "helm.sh/hook" "pre-install,pre-upgrade"
  "helm.sh/hook-weight" "1"
  "helm.sh/hook-delete-policy" "before-hook-creation,hook-succeeded,hook-failed"
}}
apiVersion: v1
kind: Service
metadata:
  {{- include "jackdaw.metadata" (dict "root" . "name" (printf "%s-check-node-ports" $name) "annotations" $annotations) | nindent 2 }}
spec:
  type: NodePort
  ports:
    {{- range $i, $port := $newPorts }}
    - { name: port-{{ $i }}, port: {{ add1 $i }}, nodePort: {{ $port }} }
    {{- end }}
{{- end }}
