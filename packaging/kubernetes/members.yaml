# Three permanent members with a shared store (docs/operating/kubernetes.md). Replace IMAGE, and create the Secret m31 first.
apiVersion: v1
kind: Service
metadata: {name: m31}
spec:
  clusterIP: None
  # A member only becomes ready by talking to the others.
  publishNotReadyAddresses: true
  selector: {app.kubernetes.io/name: m31, app.kubernetes.io/component: member}
  ports: [{name: m31, port: 3131}]
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata: {name: m31}
spec:
  maxUnavailable: 1
  selector:
    matchLabels: {app.kubernetes.io/name: m31, app.kubernetes.io/component: member}
---
apiVersion: apps/v1
kind: StatefulSet
metadata: {name: m31}
spec:
  serviceName: m31
  replicas: 3
  # After the loss of all pods, none is ready before a second one runs.
  podManagementPolicy: Parallel
  selector:
    matchLabels: {app.kubernetes.io/name: m31, app.kubernetes.io/component: member}
  template:
    metadata:
      labels: {app.kubernetes.io/name: m31, app.kubernetes.io/component: member}
    spec:
      automountServiceAccountToken: false
      enableServiceLinks: false
      securityContext:
        runAsNonRoot: true
        runAsUser: 1000
        fsGroup: 1000
        # Otherwise each start would open all files of the volume to the group.
        fsGroupChangePolicy: OnRootMismatch
        seccompProfile: {type: RuntimeDefault}
      affinity:
        podAntiAffinity:
          preferredDuringSchedulingIgnoredDuringExecution:
          - weight: 100
            podAffinityTerm:
              topologyKey: kubernetes.io/hostname
              labelSelector:
                matchLabels: {app.kubernetes.io/name: m31, app.kubernetes.io/component: member}
      containers:
      - name: member
        image: IMAGE
        command: [m31d]
        args:
        - --name=$(POD)
        - --listen=0.0.0.0
        - --advertise=$(POD).m31.$(NAMESPACE).svc
        - --join-file=/run/secrets/m31/secret
        - --peers=m31-0.m31.$(NAMESPACE).svc,m31-1.m31.$(NAMESPACE).svc,m31-2.m31.$(NAMESPACE).svc
        - --allow-login
        workingDir: /var/lib/m31
        env:
        - {name: HOME, value: /var/lib/m31}
        - {name: POD, valueFrom: {fieldRef: {fieldPath: metadata.name}}}
        - {name: NAMESPACE, valueFrom: {fieldRef: {fieldPath: metadata.namespace}}}
        - {name: M31_AGENT_CORES, valueFrom: {resourceFieldRef: {resource: requests.cpu}}}
        ports: [{name: m31, containerPort: 3131}]
        readinessProbe:
          exec: {command: [m31d, status, --ready]}
          periodSeconds: 5
          timeoutSeconds: 30
        resources:
          requests: {cpu: "1"}
          limits: {memory: 2Gi}
        securityContext:
          allowPrivilegeEscalation: false
          readOnlyRootFilesystem: true
          capabilities: {drop: [ALL]}
        volumeMounts:
        - {name: home, mountPath: /var/lib/m31}
        - {name: tmp, mountPath: /tmp}
        - {name: secret, mountPath: /run/secrets/m31, readOnly: true}
      volumes:
      - {name: tmp, emptyDir: {}}
      - {name: secret, secret: {secretName: m31, defaultMode: 0440}}
  volumeClaimTemplates:
  - metadata: {name: home}
    spec:
      accessModes: [ReadWriteOnce]
      resources: {requests: {storage: 10Gi}}
