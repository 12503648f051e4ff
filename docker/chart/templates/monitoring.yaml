{{- /* With --reuse-values, an older release has no such values. */ -}}
{{- $monitoring := .Values.monitoring | default dict }}
{{- $node := include "dgt.node" . }}
{{- if $monitoring.podMonitor }}
---
apiVersion: monitoring.coreos.com/v1
kind: PodMonitor
metadata:
  name: {{ quote $node }}
  labels: {{ merge (include "dgt.labels" . | fromYaml) ($monitoring.labels | default dict) | toJson }}
spec:
  selector:
    matchLabels: {{- include "dgt.nodeSelector" . | nindent 6 }}
  podMetricsEndpoints:
    # The admin port needs no token for /metrics, also if the REST interface has a login.
    - port: admin
      scheme: https
      tlsConfig:
        serverName: {{ quote $node }}
        ca:
          secret: {name: {{ include "dgt.secret" . }}, key: admin.crt}
      # The alerts expect this job, and name the namespace and instance. The pod's address changes at each start.
      relabelings:
        - {targetLabel: job, replacement: dgt}
        - {targetLabel: namespace, replacement: {{ quote .Release.Namespace }}}
        - {targetLabel: instance, replacement: {{ quote $node }}}
{{- end }}
{{- if and $monitoring.retired (not $monitoring.rules) }}
{{- fail "`monitoring.retired` has no effect here: set it in the release that has `monitoring.rules`" }}
{{- end }}
{{- if $monitoring.rules }}
---
apiVersion: monitoring.coreos.com/v1
kind: PrometheusRule
metadata:
  name: {{ include "dgt.member" . | quote }}
  labels: {{ merge (include "dgt.labels" . | fromYaml) ($monitoring.labels | default dict) | toJson }}
{{- $groups := (.Files.Get "alerts.yml" | fromYaml).groups }}
{{- $retired := list }}
{{- range $monitoring.retired }}
{{- $labels := dict "namespace" (ternary (dir .) $.Release.Namespace (contains "/" .)) "instance" (base .) }}
{{- $retired = append $retired (dict "record" "dgt:node_retired" "expr" "vector(1)" "labels" $labels) }}
{{- end }}
{{- if $retired }}
{{- $groups = append $groups (dict "name" "dgt-retired" "rules" $retired) }}
{{- end }}
spec: {{ dict "groups" $groups | toJson }}
{{- end }}
