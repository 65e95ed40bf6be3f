# Makes each pod run an idle shell in place of its member, so that "kubectl exec" can work on the
# stopped member's volume. "kubectl rollout undo" takes it back. See docs/operate/kubernetes.md.
spec:
  template:
    spec:
      # A shell that is the first process ignores SIGTERM.
      terminationGracePeriodSeconds: 1
      containers:
        - name: mooring
          command: [sh]
          stdin: true
          startupProbe: null
          livenessProbe: null
