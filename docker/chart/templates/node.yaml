apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: {{ include "dgt.node" . | quote }}
  labels: {{- include "dgt.labels" . | nindent 4 }}
spec:
  # Never more: two pods would vote with the same key.
  replicas: {{ ternary 0 1 .Values.stopped }}
  serviceName: {{ include "dgt.node" . | quote }}
  # Readiness needs a quorum. With OrderedReady, a pod that is not ready would never be updated.
  podManagementPolicy: Parallel
  selector:
    matchLabels: {{- include "dgt.nodeSelector" . | nindent 6 }}
  template:
    metadata:
      labels: {{- include "dgt.podLabels" (list . "node") | nindent 8 }}
      annotations:
        # A node reads its settings only when it starts.
        checksum/config: {{ include (print .Template.BasePath "/config.yaml") . | sha256sum | quote }}
        {{- include "dgt.homeAnnotations" (dict "own" .Values.podAnnotations) | trim | nindent 8 }}
    spec:
      {{- include "dgt.homePod" . | nindent 6 }}
      terminationGracePeriodSeconds: 60
      initContainers: {{- include "dgt.importKeys" . | nindent 8 }}
      containers:
        - name: dgt
          args: [start, --network, /etc/dgt/config/network.toml]
          ports:
            - {name: peers, containerPort: 8101}
            - {name: api, containerPort: 8108}
            - {name: admin, containerPort: 8115}
          # The probes use the admin port, where clients cannot use up the connections. The ports open only when the
          # ledger is recovered, and a restart would begin that again, so a start may take a day.
          startupProbe:
            httpGet: {path: /healthz, port: admin, scheme: HTTPS}
            periodSeconds: 1
            timeoutSeconds: 5
            failureThreshold: 86400
          livenessProbe:
            httpGet: {path: /healthz, port: admin, scheme: HTTPS}
            timeoutSeconds: 5
            failureThreshold: 6
          readinessProbe:
            httpGet: {path: /readyz, port: admin, scheme: HTTPS}
            periodSeconds: 2
            timeoutSeconds: 5
          # Services send new connections to a pod for a moment after it was told to stop.
          lifecycle:
            preStop: {sleep: {seconds: 2}}
          {{- include "dgt.homeContainer" . | nindent 10 }}
            - {name: operators, mountPath: /dgt/etc/operators.toml, subPath: operators.toml}
        {{- range .Values.extraContainers }}
        - {{ toJson . }}
        {{- end }}
      volumes:
        {{- include "dgt.homeVolumes" . | nindent 8 }}
        - name: operators
          secret:
            secretName: {{ include "dgt.secret" . }}
            items: [{key: operators.toml, path: operators.toml}]
