{{/*
What all pods have in common. Takes `Values`, and `own`: the values that apply to this kind of pod only. A pod gets a token
or rules for spreading only from `own`.
*/}}
{{- define "dgt.pod" -}}
{{- $own := .own | default dict -}}
automountServiceAccountToken: {{ $own.automountServiceAccountToken | default false }}
{{- range $name := list "serviceAccountName" "priorityClassName" }}
{{- with get $own $name | default (get $.Values $name) }}
{{ $name }}: {{ quote . }}
{{- end }}
{{- end }}
# A Service named dgt would set DGT_PORT and other variables that look like settings.
enableServiceLinks: false
securityContext:
  {{- /* By default, each start would let the group read the private keys. */}}
  {{- $security := dict "runAsNonRoot" true "fsGroupChangePolicy" "OnRootMismatch" "seccompProfile" (dict "type" "RuntimeDefault") }}
  {{- merge $security (.Values.podSecurityContext | default dict) | toYaml | nindent 2 }}
imagePullSecrets:
  {{- range .Values.image.pullSecrets }}
  - name: {{ quote . }}
  {{- else }} []
  {{- end }}
nodeSelector: {{ toJson .Values.nodeSelector }}
{{- /* With a node on each machine, the rule that keeps the nodes apart would leave no machine for any other pod. */}}
affinity: {{ $own.affinity | default (omit (.Values.affinity | default dict) "podAntiAffinity") | toJson }}
tolerations: {{ toJson .Values.tolerations }}
{{- with $own.topologySpreadConstraints }}
topologySpreadConstraints:
  {{- range . }}
  {{- /* Kubernetes counts no pod for a constraint without a selector. */}}
  - {{ hasKey . "labelSelector" | ternary . (merge (dict "labelSelector" (dict "matchLabels" (fromYaml $.spread))) .) | toJson }}
  {{- end }}
{{- end }}
{{- end -}}

{{/* The pod of the node, or of the Job that takes its place on the node's claims. */}}
{{- define "dgt.homePod" -}}
{{- include "dgt.pod" (dict "Values" .Values "own" .Values "spread" (include "dgt.memberSelector" .)) -}}
{{- end -}}

{{/* A pod that mounts only the backups claim. */}}
{{- define "dgt.backupPod" -}}
{{- include "dgt.pod" (dict "Values" .Values "own" .Values.backup) -}}
{{- end -}}

{{/* The annotations of a pod that mounts the keys. Velero's file system backup ignores the labels of claims. */}}
{{- define "dgt.homeAnnotations" -}}
{{- $own := deepCopy (.own | default dict) -}}
{{- $excludes := "backup.velero.io/backup-volumes-excludes" -}}
{{- $_ := set $own $excludes (list "keys" (get $own $excludes) | compact | join ",") -}}
{{- $_ := set $own "kubectl.kubernetes.io/default-container" "dgt" -}}
{{- range $key, $value := $own }}
{{ quote $key }}: {{ quote $value }}
{{- end }}
{{- end -}}

{{- define "dgt.container" -}}
image: {{ printf "%s:%s" .Values.image.repository (.Values.image.tag | default .Chart.AppVersion) | quote }}
imagePullPolicy: {{ quote .Values.image.pullPolicy }}
terminationMessagePolicy: FallbackToLogsOnError
securityContext:
  allowPrivilegeEscalation: false
  readOnlyRootFilesystem: true
  capabilities: {drop: [ALL]}
{{- end -}}

{{/* A container that works in the node's folder. Its list of mounts can be continued. */}}
{{- define "dgt.homeContainer" -}}
{{ include "dgt.container" . }}
resources: {{ toJson .Values.resources }}
env:
  - {name: DGT_HOME, value: /dgt}
  - {name: DGT_CONFIG, value: /etc/dgt/config/dgt.toml}
  - {name: DGT_NETWORK_FILE, value: /etc/dgt/config/network.toml}
  - {name: HELM_RELEASE, value: {{ include "dgt.node" . | quote }}}
  - {name: SSL_CERT_DIR, value: /etc/dgt/trusted}
  {{- if .Values.joinSecret }}
  - {name: DGT_CREDENTIALS, value: /etc/dgt/join/credentials}
  {{- end }}
  {{- range .Values.extraEnv }}
  - {{ toJson . }}
  {{- end }}
volumeMounts:
  - {name: data, mountPath: /dgt}
  - {name: keys, mountPath: /dgt/keys}
  - {name: config, mountPath: /etc/dgt/config}
  - {name: trusted, mountPath: /etc/dgt/trusted}
  - {name: tmp, mountPath: /tmp}
  - {name: admin, mountPath: /etc/dgt/admin}
  {{- if include "dgt.apiHasTls" . }}
  - {name: api, mountPath: /etc/dgt/api}
  {{- end }}
  {{- if .Values.joinSecret }}
  - {name: join, mountPath: /etc/dgt/join}
  {{- end }}
  {{- range .Values.extraVolumeMounts }}
  - {{ toJson . }}
  {{- end }}
{{- end -}}

{{/* A node cannot run from a Secret, because it must be able to replace its keys. */}}
{{- define "dgt.importKeys" -}}
- name: keys
  # A bundle from before a rotation must not keep the node down.
  args: [keys, import, /etc/dgt/bundle/node.keys, --strict=false]
  {{- include "dgt.homeContainer" . | nindent 2 }}
    - {name: bundle, mountPath: /etc/dgt/bundle}
    # This creates the folder for the pod's group. The mount of operators.toml would create it for root alone.
    - {name: data, mountPath: /dgt/etc, subPath: etc}
{{- end -}}

{{- define "dgt.homeVolumes" -}}
- name: data
  persistentVolumeClaim: {claimName: {{ include "dgt.claim" (list . "data") }}}
- name: keys
  persistentVolumeClaim: {claimName: {{ include "dgt.claim" (list . "keys") }}}
- name: bundle
  secret:
    secretName: {{ include "dgt.secret" . }}
    defaultMode: 0440
    items: [{key: "{{ include "dgt.node" . }}.keys", path: node.keys}]
- name: config
  configMap: {name: {{ include "dgt.node" . | quote }}}
{{ include "dgt.trustedVolume" . }}
- name: tmp
  emptyDir: {}
- name: admin
  secret:
    secretName: {{ include "dgt.secret" . }}
    defaultMode: 0440
    items: [{key: admin.crt, path: admin.crt}, {key: admin.key, path: admin.key}]
{{- include "dgt.apiVolume" . }}
{{- with .Values.joinSecret }}
- name: join
  secret: {secretName: {{ quote . }}, defaultMode: 0440, items: [{key: credentials, path: credentials}]}
{{- end }}
{{- range .Values.extraVolumes }}
- {{ toJson . }}
{{- end }}
{{- end -}}

{{- define "dgt.trustedVolume" -}}
- name: trusted
  projected:
    sources:
      - secret: {name: {{ include "dgt.secret" . }}, items: [{key: admin.crt, path: admin.crt}]}
      {{- with .Values.joinSecret }}
      - secret: {name: {{ quote . }}, optional: true, items: [{key: ca.crt, path: join.crt}]}
      {{- end }}
      {{- if include "dgt.trusted" . }}
      - configMap: {name: {{ include "dgt.node" . | quote }}, items: [{key: trusted.crt, path: trusted.crt}]}
      {{- end }}
{{- end -}}
