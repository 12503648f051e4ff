apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ include "dgt.node" . | quote }}
  labels: {{- include "dgt.labels" . | nindent 4 }}
data:
  network.toml: {{ required "`network` is missing: the text of network.toml" .Values.network | toJson }}
  dgt.toml: {{ include "dgt.settings" . | toJson }}
  {{- with include "dgt.trusted" . }}
  trusted.crt: {{ toJson . }}
  {{- end }}
