{{/* Objects are named after the node, so Helm refuses to install the same node twice in a namespace. */}}
{{- define "dgt.node" -}}
{{- $node := .Values.node | default .Release.Name -}}
{{- if not (regexMatch "^[a-z]([-a-z0-9]{0,38}[a-z0-9])?$" $node) -}}
{{- fail "set `node`: the release's name is not up to 40 of a-z, 0-9 and '-', beginning with a letter" -}}
{{- end -}}
{{- $node -}}
{{- end -}}

{{- define "dgt.member" -}}
{{- required "`member` is missing: pass the values file that `dgt deploy helm` wrote" .Values.member -}}
{{- end -}}

{{- define "dgt.advertise" -}}
{{- required "`advertise` is missing: the HOST:PORT at which the other validators reach this node" .Values.advertise -}}
{{- end -}}

{{- define "dgt.secret" -}}
{{- .Values.secret | default (include "dgt.node" .) | quote -}}
{{- end -}}

{{/* Takes the root context and data, keys or backups. */}}
{{- define "dgt.claim" -}}
{{- $root := first . -}}
{{- (get $root.Values.storage (last .)).existingClaim | default (printf "%s-%s" (include "dgt.node" $root) (last .)) | quote -}}
{{- end -}}

{{- define "dgt.labels" -}}
app.kubernetes.io/name: dgt
app.kubernetes.io/instance: {{ include "dgt.node" . | quote }}
app.kubernetes.io/part-of: {{ include "dgt.member" . | quote }}
{{- end -}}

{{/* Takes the root context, the pod's component, and optionally labels for this kind of pod only. */}}
{{- define "dgt.podLabels" -}}
{{- $root := first . -}}
{{- $fixed := printf "%s\napp.kubernetes.io/component: %s" (include "dgt.labels" $root) (index . 1) -}}
{{- $fixed -}}
{{- $added := deepCopy ($root.Values.podLabels | default dict) -}}
{{- range slice . 2 }}{{ range $key, $value := . }}{{ $_ := set $added $key $value }}{{ end }}{{ end -}}
{{- range $key, $value := $added }}
{{- if hasKey (fromYaml $fixed) $key }}
{{- fail (printf "`podLabels` must not contain %s: the chart finds its pods by that label" $key) }}
{{- end }}
{{ quote $key }}: {{ quote $value }}
{{- end }}
{{- end -}}

{{/* The pod of this node, but not those of its Jobs. */}}
{{- define "dgt.nodeSelector" -}}
app.kubernetes.io/name: dgt
app.kubernetes.io/component: node
app.kubernetes.io/instance: {{ include "dgt.node" . | quote }}
{{- end -}}

{{/* The pods of all nodes of this member. */}}
{{- define "dgt.memberSelector" -}}
app.kubernetes.io/name: dgt
app.kubernetes.io/component: node
app.kubernetes.io/part-of: {{ include "dgt.member" . | quote }}
{{- end -}}

{{/* The pods of this release's gateway. */}}
{{- define "dgt.gatewaySelector" -}}
app.kubernetes.io/name: dgt
app.kubernetes.io/component: gateway
app.kubernetes.io/instance: {{ include "dgt.node" . | quote }}
{{- end -}}
