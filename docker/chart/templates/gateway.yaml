{{- /* With --reuse-values, an older release has none of these values, so each needs its default here too. */ -}}
{{- $gateway := .Values.gateway | default dict }}
{{- if $gateway.enabled }}
{{- $node := include "dgt.node" . }}
{{- $name := print $node "-gateway" }}
{{- $tlsSecret := required "`gateway.enabled` needs `gateway.tlsSecret`: tokens are accepted only over TLS" $gateway.tlsSecret }}
{{- $secret := $gateway.secret | default $name }}
{{- if eq (quote $secret) (include "dgt.secret" .) }}
{{- fail "`gateway.secret` must not be the node's Secret: keep the keys that spend apart from those that vote" }}
{{- end }}
{{- $scheme := ternary "http" "https" (empty (include "dgt.apiHasTls" .)) }}
{{- $trusted := include "dgt.trusted" . }}
{{- $service := ternary (print (include "dgt.member" .) "-ready") (print $node "-api") (.Values.memberService | default false) }}
apiVersion: apps/v1
kind: Deployment
metadata:
  name: {{ $name }}
  labels: {{- include "dgt.labels" . | nindent 4 }}
spec:
  replicas: {{ ternary 2 (int $gateway.replicas) (kindIs "invalid" $gateway.replicas) }}
  selector:
    matchLabels: {{- include "dgt.gatewaySelector" . | nindent 6 }}
  template:
    metadata:
      labels: {{- include "dgt.podLabels" (list . "gateway" $gateway.podLabels) | nindent 8 }}
      annotations:
        # A gateway reads the certificates that it trusts only when it starts.
        checksum/trusted: {{ $trusted | sha256sum | quote }}
        {{- range $key, $value := .Values.podAnnotations }}
        {{ quote $key }}: {{ quote $value }}
        {{- end }}
    spec:
      {{- $apart := dict "maxSkew" 1 "topologyKey" "kubernetes.io/hostname" "whenUnsatisfiable" "ScheduleAnyway" }}
      {{- $own := merge (deepCopy $gateway) (dict "topologySpreadConstraints" (list $apart)) }}
      {{- include "dgt.pod" (dict "Values" .Values "own" $own "spread" (include "dgt.gatewaySelector" .)) | nindent 6 }}
      containers:
        - name: dgt
          {{- include "dgt.container" . | nindent 10 }}
          args:
            - gateway
            - start
            - /etc/dgt/gateway
            - "--listen={{ ternary "[::]" "0.0.0.0" (.Values.ipv6 | default false) }}:8090"
            - --tls-certificate=/etc/dgt/tls/tls.crt
            - --tls-key=/etc/dgt/tls/tls.key
            {{- range $gateway.urls | default (list (printf "%s://%s:8108" $scheme $service)) }}
            {{- /* Kubernetes would replace $(NAME). */}}
            - {{ print "--url=" . | replace "$" "$$" | toJson }}
            {{- end }}
          ports: [{name: gateway, containerPort: 8090}]
          livenessProbe:
            httpGet: {path: /healthz, port: gateway, scheme: HTTPS}
            timeoutSeconds: 5
            failureThreshold: 6
          # Not /readyz. All replicas use the same nodes, so a lost quorum would remove them all, and stop the reads too.
          readinessProbe:
            httpGet: {path: /healthz, port: gateway, scheme: HTTPS}
            periodSeconds: 2
            timeoutSeconds: 5
          # Services send new connections to a pod for a moment after it was told to stop.
          lifecycle:
            preStop: {sleep: {seconds: 2}}
          resources: {{ toJson ($gateway.resources | default dict) }}
          {{- if or $trusted $gateway.extraEnv }}
          env:
            {{- if $trusted }}
            - {name: SSL_CERT_DIR, value: /etc/dgt/trusted}
            {{- end }}
            {{- range $gateway.extraEnv }}
            - {{ toJson . }}
            {{- end }}
          {{- end }}
          volumeMounts:
            - {name: gateway, mountPath: /etc/dgt/gateway}
            - {name: tls, mountPath: /etc/dgt/tls}
            {{- if $trusted }}
            - {name: trusted, mountPath: /etc/dgt/trusted}
            {{- end }}
            {{- range $gateway.extraVolumeMounts }}
            - {{ toJson . }}
            {{- end }}
        {{- range $gateway.extraContainers }}
        - {{ toJson . }}
        {{- end }}
      volumes:
        - name: gateway
          secret: {secretName: {{ quote $secret }}, defaultMode: 0440}
        - name: tls
          secret: {secretName: {{ quote $tlsSecret }}, defaultMode: 0440}
        {{- if $trusted }}
        - name: trusted
          configMap: {name: {{ quote $node }}, items: [{key: trusted.crt, path: trusted.crt}]}
        {{- end }}
        {{- range $gateway.extraVolumes }}
        - {{ toJson . }}
        {{- end }}
---
apiVersion: v1
kind: Service
metadata:
  name: {{ $name }}
  labels: {{- include "dgt.labels" . | nindent 4 }}
  annotations: {{ toJson ($gateway.annotations | default dict) }}
spec:
  type: {{ $gateway.type | default "ClusterIP" }}
  {{- if .Values.ipv6 }}
  ipFamilyPolicy: PreferDualStack
  {{- end }}
  selector: {{- include "dgt.gatewaySelector" . | nindent 4 }}
  ports: [{name: gateway, port: 8090, targetPort: gateway}]
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: {{ $name }}
  labels: {{- include "dgt.labels" . | nindent 4 }}
spec:
  maxUnavailable: 1
  unhealthyPodEvictionPolicy: AlwaysAllow
  selector:
    matchLabels: {{- include "dgt.gatewaySelector" . | nindent 6 }}
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: {{ $name }}
  labels: {{- include "dgt.labels" . | nindent 4 }}
spec:
  podSelector:
    matchLabels: {{- include "dgt.gatewaySelector" . | nindent 6 }}
  policyTypes: [Ingress]
  {{- /* A rule with an empty `from` would admit everybody. */}}
  {{- with ternary (list (dict "podSelector" dict)) $gateway.allowFrom (kindIs "invalid" $gateway.allowFrom) }}
  ingress:
    - from: {{ toJson . }}
      ports: [{port: 8090}]
  {{- end }}
{{- $monitor := $gateway.podMonitor | default dict }}
{{- if $monitor.secret }}
---
apiVersion: monitoring.coreos.com/v1
kind: PodMonitor
metadata:
  name: {{ $name }}
  labels: {{ merge (include "dgt.labels" . | fromYaml) ((.Values.monitoring | default dict).labels | default dict) | toJson }}
spec:
  selector:
    matchLabels: {{- include "dgt.gatewaySelector" . | nindent 6 }}
  podMetricsEndpoints:
    - port: gateway
      scheme: https
      authorization:
        credentials: {name: {{ quote $monitor.secret }}, key: token}
      tlsConfig:
        serverName: {{ $monitor.serverName | default $name | quote }}
        ca:
          secret: {name: {{ quote $monitor.secret }}, key: ca.crt}
      # The alerts would take a target of the job `dgt` for a node.
      relabelings:
        - {targetLabel: job, replacement: dgt-gateway}
{{- end }}
{{- end }}
