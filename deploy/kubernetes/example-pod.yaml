# A pod that registers as the service `web` with its node's member of values-every-node.yaml, and
# deregisters before it stops. Set both images to your registry's, and then:
#   kubectl apply -f deploy/kubernetes/example-pod.yaml
apiVersion: v1
kind: Pod
metadata:
  name: web
spec:
  securityContext: {runAsNonRoot: true, runAsUser: 10001, fsGroup: 10001}
  volumes: [{name: state, emptyDir: {}}]
  containers:
    # Replace this container with your application. A lone hearsayd serves as the HTTP server here.
    - name: web
      image: "hearsay:2.0.0"
      args: [--dir, /state, --bind, 127.0.0.1, --metrics-bind, $(POD_IP), --metrics-port, "8080"]
      env: [{name: POD_IP, valueFrom: {fieldRef: {fieldPath: status.podIP}}}]
      volumeMounts: [{name: state, mountPath: /state}]
      resources: {requests: {cpu: 50m, memory: 32Mi}}
      # Keeps serving until the clients have seen the deregistration.
      lifecycle: {preStop: {exec: {command: [sleep, "5"]}}}
    - name: register
      image: "hearsay:2.0.0"
      resources: {requests: {cpu: 5m, memory: 8Mi}}
      env:
        - {name: SERVICE, value: web}
        - {name: PORT, value: "8080"}
        - {name: HEALTH_PATH, value: /healthz}
        - {name: ID, valueFrom: {fieldRef: {fieldPath: metadata.uid}}}
        - {name: POD_IP, valueFrom: {fieldRef: {fieldPath: status.podIP}}}
        - {name: HOST_IP, valueFrom: {fieldRef: {fieldPath: status.hostIP}}}
        - {name: TOKEN, valueFrom: {secretKeyRef: {name: consul-token, key: token}}}
      command:
        - bash
        - -c
        - |
          call() ( # call METHOD PATH GOOD_STATUS [BODY]; the image has no curl
            exec 3<>"/dev/tcp/$HOST_IP/8500" || exit
            printf '%s /v1/agent/service/%s HTTP/1.0\r\nX-Consul-Token: %s\r\n' "$1" "$2" "$TOKEN" >&3
            printf 'Content-Length: %d\r\n\r\n%s' "${#4}" "$4" >&3
            reply=$(timeout 5 cat <&3)
            [[ $reply =~ ^HTTP/1..\ ($3) ]] || { echo "$2: $reply" >&2; exit 1; }
          )
          [[ $POD_IP == *:* ]] && host="[$POD_IP]" || host=$POD_IP
          # A killed pod cannot deregister, so the member removes an instance that keeps failing.
          printf -v instance '{"ID": "%s", "Name": "%s", "Address": "%s", "Port": %d, "Check":
            {"HTTP": "%s", "Interval": "2s", "DeregisterCriticalServiceAfter": "1m"}}' \
            "$ID" "$SERVICE" "$POD_IP" "$PORT" "http://$host:$PORT$HEALTH_PATH"
          trap 'until call PUT "deregister/$ID" "200|404"; do sleep 1; done; exit 0' TERM
          # Restores a lost registration. A needless repetition would look like a restart of the
          # application, which protects a failing instance from removal.
          while :; do
            call GET "$ID" 200 2>/dev/null || call PUT register 200 "$instance" && pause=30 || pause=1
            sleep $pause & wait $!
          done
