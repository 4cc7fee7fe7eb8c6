# Gives each pod a DNS name as soon as the pod runs, so that the nodes can find each other.
apiVersion: v1
kind: Service
metadata:
  name: {{ .Release.Name }}-nodes
  labels:
    app.kubernetes.io/name: hearsay
    app.kubernetes.io/instance: {{ .Release.Name }}
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector:
    app.kubernetes.io/name: hearsay
    app.kubernetes.io/instance: {{ .Release.Name }}
  ports:
    - name: client
      port: {{ .Values.port }}
    - name: bus
      port: {{ .Values.busPort }}
    - name: metrics
      port: {{ .Values.metricsPort }}
{{- include "hearsay.discoveryPorts" . }}
---
# Any node that is ready, for clients that ask for the topology.
apiVersion: v1
kind: Service
metadata:
  name: {{ .Release.Name }}
  labels:
    app.kubernetes.io/name: hearsay
    app.kubernetes.io/instance: {{ .Release.Name }}
spec:
{{- with (.Values.service).clusterIP }}
  clusterIP: {{ quote . }}
{{- end }}
  selector:
    app.kubernetes.io/name: hearsay
    app.kubernetes.io/instance: {{ .Release.Name }}
  ports:
    - name: client
      port: {{ .Values.port }}
      targetPort: client
{{- include "hearsay.discoveryPorts" . }}
