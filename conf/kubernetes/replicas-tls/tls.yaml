# The replicas use the members' certificates. The server certificate must list mooring-replicas.
apiVersion: apps/v1
kind: Deployment
metadata:
  name: mooring-replicas
spec:
  template:
    spec:
      containers:
        - name: mooring
          env:
            - {name: MOORING_LISTEN_CLIENT_URLS, value: "https://0.0.0.0:2379"}
            - {name: MOORING_ADVERTISE_CLIENT_URLS, value: "https://mooring-replicas:2379"}
            - name: MOORING_INITIAL_CLUSTER
              value: >-
                mooring-0=https://mooring-0.mooring-members:2380,mooring-1=https://mooring-1.mooring-members:2380,mooring-2=https://mooring-2.mooring-members:2380
            - {name: MOORING_CERT_FILE, value: /tls/server.crt}
            - {name: MOORING_KEY_FILE, value: /tls/server.key}
            - {name: MOORING_TRUSTED_CA_FILE, value: /tls/client-ca.crt}
            - {name: MOORING_CLIENT_CERT_AUTH, value: "true"}
            - {name: MOORING_PEER_CERT_FILE, value: /tls/peer.crt}
            - {name: MOORING_PEER_KEY_FILE, value: /tls/peer.key}
            - {name: MOORING_PEER_TRUSTED_CA_FILE, value: /tls/peer-ca.crt}
            - {name: MOORING_PEER_CLIENT_CERT_AUTH, value: "true"}
          volumeMounts:
            - {name: tls, mountPath: /tls, readOnly: true}
      volumes:
        - name: tls
          secret: {secretName: mooring-tls, defaultMode: 0440}
