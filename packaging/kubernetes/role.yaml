# The rights that `m31sh --connect k8s:N` needs in one namespace (docs/operating/kubernetes.md).
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata: {name: m31}
rules:
- {apiGroups: [batch], resources: [jobs], verbs: [create, get, patch, delete]}
- {apiGroups: [""], resources: [pods], verbs: [get, list, watch, delete]}
- {apiGroups: [""], resources: [pods/exec], verbs: [create, get]}
- {apiGroups: [""], resources: [events], verbs: [list]}
