# OpenApiTest compares this file with the routes, and with the answers of a member.
openapi: "3.1.0"

info:
  title: Mooring service catalog API
  version: v1
  description: >-
    Every member serves this JSON API on its client URLs; see reference/catalogue.md. Later versions may add fields,
    parameters and change types. Unknown parameters are rejected, and request bodies are limited to 8 KiB.
  license: {name: Apache-2.0, identifier: Apache-2.0}

servers: [{url: "http://localhost:2379"}]

security: [{}, {token: []}, {password: []}]

paths:
  /catalogue/v1/namespaces:
    get:
      operationId: listNamespaces
      summary: List namespaces
      responses:
        "200":
          description: The namespaces that contain an instance or a problem visible to the user.
          content: {application/json: {schema: {$ref: "#/components/schemas/NamespaceList"}}}
        default: {$ref: "#/components/responses/Error"}
  /catalogue/v1/services:
    get:
      operationId: listServices
      summary: List services
      parameters:
        - {$ref: "#/components/parameters/namespace"}
        - {$ref: "#/components/parameters/search"}
        - {$ref: "#/components/parameters/meta"}
        - {$ref: "#/components/parameters/limit"}
        - {$ref: "#/components/parameters/page"}
      responses:
        "200":
          description: "A page of services, sorted by name."
          content: {application/json: {schema: {$ref: "#/components/schemas/ServiceList"}}}
        default: {$ref: "#/components/responses/Error"}
  /catalogue/v1/instances:
    get:
      operationId: listInstances
      summary: List instances
      parameters:
        - {$ref: "#/components/parameters/namespace"}
        - {$ref: "#/components/parameters/service"}
        - {$ref: "#/components/parameters/id"}
        - {$ref: "#/components/parameters/search"}
        - {$ref: "#/components/parameters/status"}
        - {$ref: "#/components/parameters/meta"}
        - {$ref: "#/components/parameters/held"}
        - {$ref: "#/components/parameters/ttl"}
        - {$ref: "#/components/parameters/limit"}
        - {$ref: "#/components/parameters/page"}
      responses:
        "200":
          description: "A page of instances, sorted by service and key."
          content: {application/json: {schema: {$ref: "#/components/schemas/InstanceList"}}}
        default: {$ref: "#/components/responses/Error"}
  /catalogue/v1/problems:
    get:
      operationId: listProblems
      summary: List unhealthy services
      parameters:
        - {$ref: "#/components/parameters/namespace"}
        - {$ref: "#/components/parameters/limit"}
      responses:
        "200":
          description: "Unhealthy services, most severe first."
          content: {application/json: {schema: {$ref: "#/components/schemas/ProblemList"}}}
        default: {$ref: "#/components/responses/Error"}
  /catalogue/v1/changes:
    get:
      operationId: listChanges
      summary: List recent changes
      parameters:
        - {$ref: "#/components/parameters/namespace"}
        - {$ref: "#/components/parameters/service"}
        - {$ref: "#/components/parameters/meta"}
        - {$ref: "#/components/parameters/departed"}
        - {$ref: "#/components/parameters/limit"}
      responses:
        "200":
          description: "Recent changes, newest first."
          content: {application/json: {schema: {$ref: "#/components/schemas/ChangeList"}}}
        default: {$ref: "#/components/responses/Error"}
  /catalogue/v1/watch:
    get:
      operationId: watchChanges
      summary: Stream changes
      parameters:
        - {$ref: "#/components/parameters/namespace"}
        - {$ref: "#/components/parameters/service"}
        - {$ref: "#/components/parameters/meta"}
        - {$ref: "#/components/parameters/revision"}
        - {$ref: "#/components/parameters/cluster"}
      responses:
        "200":
          description: "An unbounded stream of newline-delimited JSON. The schema describes one line."
          content: {application/x-ndjson: {schema: {$ref: "#/components/schemas/StreamLine"}}}
        default: {$ref: "#/components/responses/Error"}
  /catalogue/v1/controls:
    get:
      operationId: listControls
      summary: List overrides (drains and weights)
      parameters:
        - {$ref: "#/components/parameters/namespace"}
        - {$ref: "#/components/parameters/service"}
        - {$ref: "#/components/parameters/orphaned"}
        - {$ref: "#/components/parameters/limit"}
        - {$ref: "#/components/parameters/page"}
      responses:
        "200":
          description: "One page of results, sorted by key."
          content: {application/json: {schema: {$ref: "#/components/schemas/ControlList"}}}
        default: {$ref: "#/components/responses/Error"}
    delete:
      operationId: deleteControl
      summary: Delete an override
      parameters:
        - {$ref: "#/components/parameters/namespace"}
        - {name: service, in: query, description: The service name., required: true, schema: {type: string}}
        - {name: id, in: query, description: The instance ID., required: true, schema: {type: string}}
      responses:
        "200":
          description: The override no longer exists.
          content: {application/json: {schema: {$ref: "#/components/schemas/Deleted"}}}
        default: {$ref: "#/components/responses/Error"}
  /catalogue/v1/skipped:
    get:
      operationId: listSkipped
      summary: List keys that could not be decoded
      parameters:
        - {$ref: "#/components/parameters/namespace"}
        - {$ref: "#/components/parameters/limit"}
        - {$ref: "#/components/parameters/page"}
      responses:
        "200":
          description: "One page of results, sorted by key."
          content: {application/json: {schema: {$ref: "#/components/schemas/SkippedList"}}}
        default: {$ref: "#/components/responses/Error"}
  /catalogue/v1/prefixes:
    get:
      operationId: listPrefixes
      summary: List the entries of --catalogue-prefixes
      responses:
        "200":
          description: The prefixes configured on this member.
          content: {application/json: {schema: {$ref: "#/components/schemas/PrefixList"}}}
        default: {$ref: "#/components/responses/Error"}
  /catalogue/v1/prometheus:
    get:
      operationId: listPrometheusTargets
      summary: List instances as Prometheus targets
      parameters:
        - {name: namespace, in: query, description: "The namespace, or * for all.", schema: {type: string, default: default}}
        - {$ref: "#/components/parameters/service"}
        - {$ref: "#/components/parameters/status"}
        - {$ref: "#/components/parameters/meta"}
      responses:
        "200":
          description: Targets in the Prometheus HTTP service discovery format.
          content: {application/json: {schema: {$ref: "#/components/schemas/TargetGroups"}}}
        default: {$ref: "#/components/responses/Error"}
  /catalogue/v1/register:
    post:
      operationId: register
      summary: Register or replace an instance
      requestBody: {required: true, content: {application/json: {schema: {$ref: "#/components/schemas/Registration"}}}}
      responses:
        "200":
          description: The instance was registered.
          content: {application/json: {schema: {$ref: "#/components/schemas/Registered"}}}
        default: {$ref: "#/components/responses/Error"}
  /catalogue/v1/renew:
    post:
      operationId: renew
      summary: Renew a TTL check
      requestBody: {required: true, content: {application/json: {schema: {$ref: "#/components/schemas/Renewal"}}}}
      responses:
        "200":
          description: The new status of the check.
          content: {application/json: {schema: {$ref: "#/components/schemas/Renewed"}}}
        default: {$ref: "#/components/responses/Error"}
  /catalogue/v1/deregister:
    post:
      operationId: deregister
      summary: Deregister an instance
      requestBody: {required: true, content: {application/json: {schema: {$ref: "#/components/schemas/InstanceName"}}}}
      responses:
        "200":
          description: The instance is no longer registered.
          content: {application/json: {schema: {$ref: "#/components/schemas/Deleted"}}}
        default: {$ref: "#/components/responses/Error"}
  /catalogue/v1/drain:
    post:
      operationId: drain
      summary: Drain an instance (take it out of service)
      requestBody: {required: true, content: {application/json: {schema: {$ref: "#/components/schemas/Drain"}}}}
      responses:
        "200":
          description: The override was stored.
          content: {application/json: {schema: {$ref: "#/components/schemas/Controlled"}}}
        default: {$ref: "#/components/responses/Error"}
  /catalogue/v1/undrain:
    post:
      operationId: undrain
      summary: "Undrain an instance, keeping any weight override"
      requestBody: {required: true, content: {application/json: {schema: {$ref: "#/components/schemas/InstanceName"}}}}
      responses:
        "200":
          description: The drain was removed.
          content: {application/json: {schema: {$ref: "#/components/schemas/Undrained"}}}
        default: {$ref: "#/components/responses/Error"}
  /catalogue/v1/weight:
    post:
      operationId: setWeight
      summary: Override an instance's weight
      requestBody: {required: true, content: {application/json: {schema: {$ref: "#/components/schemas/Weight"}}}}
      responses:
        "200":
          description: The override was stored.
          content: {application/json: {schema: {$ref: "#/components/schemas/Controlled"}}}
        default: {$ref: "#/components/responses/Error"}

components:
  securitySchemes:
    token:
      type: http
      scheme: bearer
      description: A token from /v3/auth/authenticate. Credentials are required when authentication is enabled.
    password: {type: http, scheme: basic}
  parameters:
    namespace: {name: namespace, in: query, description: The namespace., schema: {type: string, default: default}}
    service: {name: service, in: query, description: Filter by exact service name., schema: {type: string}}
    id: {name: id, in: query, description: Filter by exact instance ID., schema: {type: string}}
    search:
      name: search
      in: query
      description: "Case-insensitive substring of a service name, or of an instance's ID, endpoints, version or metadata."
      schema: {type: string}
    status:
      name: status
      in: query
      description: Filter by instance status.
      schema: {$ref: "#/components/schemas/Status"}
    meta:
      name: meta
      in: query
      description: Filter by metadata. An instance must match every KEY=VALUE entry.
      schema: {type: array, items: {type: string}}
    held: {name: held, in: query, description: Only instances kept by the expiry guard., schema: {type: boolean}}
    ttl:
      name: ttl
      in: query
      description: "Include each lease's remaining TTL, which is fetched from the leader."
      schema: {type: boolean}
    orphaned:
      name: orphaned
      in: query
      description: Only overrides whose instance does not exist.
      schema: {type: boolean}
    departed:
      name: departed
      in: query
      description: Only changes in which an instance left the catalog.
      schema: {type: boolean}
    limit:
      name: limit
      in: query
      description: The maximum number of items to return.
      schema: {type: integer, minimum: 1, maximum: 1000, default: 100}
    page: {name: page, in: query, description: The nextPage of the previous response., schema: {type: string}}
    revision:
      name: revision
      in: query
      description: "Resume after this revision, taken from a list response or a progress line. Defaults to the current revision."
      schema: {type: integer, format: int64, minimum: 0}
    cluster: {name: cluster, in: query, description: The cluster ID returned with revision., schema: {type: string}}
  responses:
    Error:
      description: >-
        400 invalid request; 401 not authenticated; 403 permission denied; 404 unknown instance or check; 409 a running
        application owns the instance or its drain; 413 request too large; 415 content type is not JSON; 429 the member
        is overloaded or the catalog is full; 503 and 504 no leader.
      content: {application/json: {schema: {$ref: "#/components/schemas/Error"}}}
  schemas:
    Incomplete:
      type: boolean
      description: Whether some instances in the namespace are omitted because the catalog is full.
    Cluster: {type: string, description: "The hexadecimal ID of the cluster that the revision belongs to."}
    Status: {type: string, enum: [UP, STARTING, DOWN, DRAINED]}
    Framework: {type: string, description: "The key layout, such as mooring, kratos or go-zero."}
    Service:
      type: object
      required: [name, instances, up, starting, down, drained, frameworks]
      properties:
        name: {type: string}
        instances: {type: integer}
        up: {type: integer}
        starting: {type: integer}
        down: {type: integer}
        drained: {type: integer}
        frameworks: {type: array, items: {$ref: "#/components/schemas/Framework"}}
    Problem:
      type: object
      required: [name, instances, up, starting, down, drained, frameworks, problem, reason, since, time]
      properties:
        name: {type: string}
        instances: {type: integer}
        up: {type: integer}
        starting: {type: integer}
        down: {type: integer}
        drained: {type: integer}
        frameworks: {type: array, items: {$ref: "#/components/schemas/Framework"}}
        problem: {type: string, enum: [unavailable, vanished, degraded]}
        reason: {type: string}
        since:
          type: [string, "null"]
          format: date-time
          description: "When the instance named in reason last changed status or was deregistered."
        time:
          type: [string, "null"]
          format: date-time
          description: When the last instance of a vanished service left.
    Instance:
      type: object
      required:
        - namespace
        - service
        - id
        - key
        - framework
        - status
        - address
        - host
        - port
        - endpoints
        - version
        - weight
        - priority
        - metadata
        - modRevision
        - lease
        - ownerObeys
        - via
        - checks
        - control
      properties:
        namespace: {type: string}
        service: {type: string}
        id: {type: string}
        key: {type: string, description: Unique among all instances.}
        framework: {$ref: "#/components/schemas/Framework"}
        status: {$ref: "#/components/schemas/Status"}
        address: {type: string}
        host: {type: string}
        port: {type: integer}
        endpoints: {type: array, items: {type: string}}
        version: {type: string}
        weight: {type: integer}
        priority: {type: integer}
        metadata: {type: object, additionalProperties: {type: string}}
        modRevision: {type: integer, format: int64}
        lease:
          description: Null for a key without a lease.
          anyOf: [{$ref: "#/components/schemas/Lease"}, {type: "null"}]
        ownerObeys: {type: boolean, description: Whether a drain moves the instance's key.}
        via: {type: [string, "null"], description: "The API that registered it; null if it wrote its key itself."}
        checks: {type: array, items: {$ref: "#/components/schemas/Check"}}
        control:
          description: "The instance's override, or null if there is none that the user can read."
          anyOf: [{$ref: "#/components/schemas/Control"}, {type: "null"}]
    Lease:
      type: object
      required: [id, ttlSeconds]
      properties:
        id: {type: string, description: Hexadecimal.}
        ttlSeconds: {type: [integer, "null"], format: int64, description: Null if the lease expired or was revoked.}
        remainingMs: {type: integer, format: int64, description: Present only with ttl=true or held=true.}
        held: {type: boolean, description: Whether the expiry guard keeps it past its deadline.}
    Check:
      type: object
      required: [id, url, intervalMs, ttlSeconds, status, reason]
      properties:
        id: {type: string}
        url: {type: [string, "null"], description: Its query is masked unless the user may write the instance.}
        intervalMs: {type: [integer, "null"], format: int64}
        ttlSeconds: {type: [integer, "null"], format: int64}
        status: {type: string, enum: [pending, passing, warning, critical]}
        reason: {type: string}
    Control:
      type: object
      description: An override (a drain or a weight) set by an operator.
      required: [namespace, service, id, key, drain, weight, by, reason, time, modRevision, orphaned]
      properties:
        namespace: {type: string}
        service: {type: string}
        id: {type: string}
        key: {type: string}
        drain: {type: boolean}
        weight: {type: [integer, "null"]}
        by: {type: string}
        reason: {type: string}
        time: {type: string, description: "When the instance was drained, in RFC 3339 format. May be empty."}
        modRevision: {type: integer, format: int64}
        orphaned: {type: boolean, description: Whether the instance is no longer registered.}
    Change:
      type: object
      description: "The previous field is present only if type is changed. The cause, user, clientAddress and reason fields are present if type is left, unless the instance merely stopped matching the meta filter."
      required: [type, time, revision, instance]
      properties:
        type: {type: string, enum: [arrived, changed, left]}
        time: {type: string, format: date-time}
        revision: {type: integer, format: int64}
        instance: {$ref: "#/components/schemas/Instance"}
        previous: {$ref: "#/components/schemas/Instance"}
        cause: {type: string, enum: [lease-expired, lease-revoked, deregistered, replaced, health-check, key-deleted, unknown]}
        user: {type: [string, "null"], description: "Who removed the instance; null if no user did, or if authentication was disabled."}
        clientAddress: {type: [string, "null"], description: "The IP address of the client that removed the instance; null if no client did. With authentication enabled, only that user and the root role see it."}
        reason: {type: string, description: "The cause in words, such as: lease revoked by alice."}
    Mark:
      type: object
      description: "A reset means that changes were missed and the client must list again."
      required: [type, revision, incomplete, cluster]
      properties:
        type: {type: string, enum: [progress, reset]}
        revision: {type: integer, format: int64}
        incomplete: {$ref: "#/components/schemas/Incomplete"}
        cluster: {$ref: "#/components/schemas/Cluster"}
    StreamError:
      type: object
      description: The last line of a stream.
      required: [type, code, message]
      properties:
        type: {type: string, enum: [error]}
        code: {type: integer}
        message: {type: string}
    StreamLine:
      oneOf:
        - {$ref: "#/components/schemas/Change"}
        - {$ref: "#/components/schemas/Mark"}
        - {$ref: "#/components/schemas/StreamError"}
    NamespaceList:
      type: object
      required: [revision, incomplete, cluster, namespaces]
      properties:
        revision: {type: integer, format: int64}
        incomplete: {$ref: "#/components/schemas/Incomplete"}
        cluster: {$ref: "#/components/schemas/Cluster"}
        namespaces:
          type: array
          items:
            type: object
            required: [name, services, problems]
            properties:
              name: {type: string}
              services: {type: integer}
              problems: {type: integer}
    ServiceList:
      type: object
      required: [revision, incomplete, cluster, total, nextPage, services, totalInstances, totalSkipped]
      properties:
        revision: {type: integer, format: int64}
        incomplete: {$ref: "#/components/schemas/Incomplete"}
        cluster: {$ref: "#/components/schemas/Cluster"}
        total: {type: integer, format: int64, description: The number of matches across all pages.}
        nextPage: {type: [string, "null"], description: Null on the last page.}
        services: {type: array, items: {$ref: "#/components/schemas/Service"}}
        totalInstances: {type: integer, format: int64}
        totalSkipped: {type: integer, format: int64}
    InstanceList:
      type: object
      required: [revision, incomplete, cluster, total, nextPage, instances]
      properties:
        revision: {type: integer, format: int64}
        incomplete: {$ref: "#/components/schemas/Incomplete"}
        cluster: {$ref: "#/components/schemas/Cluster"}
        total: {type: integer, format: int64, description: The number of matches across all pages.}
        nextPage: {type: [string, "null"], description: Null on the last page.}
        instances: {type: array, items: {$ref: "#/components/schemas/Instance"}}
    ProblemList:
      type: object
      required: [revision, incomplete, cluster, total, problems]
      properties:
        revision: {type: integer, format: int64}
        incomplete: {$ref: "#/components/schemas/Incomplete"}
        cluster: {$ref: "#/components/schemas/Cluster"}
        total: {type: integer, format: int64}
        problems: {type: array, items: {$ref: "#/components/schemas/Problem"}}
    ChangeList:
      type: object
      required: [revision, incomplete, cluster, changes]
      properties:
        revision: {type: integer, format: int64}
        incomplete: {$ref: "#/components/schemas/Incomplete"}
        cluster: {$ref: "#/components/schemas/Cluster"}
        changes: {type: array, items: {$ref: "#/components/schemas/Change"}}
        truncated: {type: boolean, description: Whether older changes were omitted because of the limit.}
        unresponsive:
          type: array
          description: The names of the members that did not respond. Departures that only they recorded are missing.
          items: {type: string}
    ControlList:
      type: object
      required: [revision, incomplete, cluster, total, nextPage, controls]
      properties:
        revision: {type: integer, format: int64}
        incomplete: {$ref: "#/components/schemas/Incomplete"}
        cluster: {$ref: "#/components/schemas/Cluster"}
        total: {type: integer, format: int64, description: The number of matches across all pages.}
        nextPage: {type: [string, "null"], description: Null on the last page.}
        controls: {type: array, items: {$ref: "#/components/schemas/Control"}}
    SkippedList:
      type: object
      required: [revision, incomplete, cluster, total, nextPage, skipped]
      properties:
        revision: {type: integer, format: int64}
        incomplete: {$ref: "#/components/schemas/Incomplete"}
        cluster: {$ref: "#/components/schemas/Cluster"}
        total: {type: integer, format: int64, description: The number of matches across all pages.}
        nextPage: {type: [string, "null"], description: Null on the last page.}
        skipped:
          type: array
          items:
            type: object
            required: [key, framework, reason, modRevision]
            properties:
              key: {type: string}
              framework: {$ref: "#/components/schemas/Framework"}
              reason: {type: string}
              modRevision: {type: integer, format: int64}
    PrefixList:
      type: object
      required: [prefixes]
      properties:
        prefixes: {type: array, items: {type: string, description: LAYOUT=PREFIX}}
        region: {type: string, description: The member's --region. Absent if it has none.}
    TargetGroups:
      type: array
      items:
        type: object
        required: [targets, labels]
        properties:
          targets: {type: array, items: {type: string}}
          labels: {type: object, additionalProperties: {type: string}}
    Registered:
      type: object
      required: [revision, incomplete, instance]
      properties:
        revision: {type: integer, format: int64}
        incomplete: {$ref: "#/components/schemas/Incomplete"}
        instance:
          description: Null if the instance is not visible to the user in the catalog.
          anyOf: [{$ref: "#/components/schemas/Instance"}, {type: "null"}]
    Renewed:
      type: object
      required: [status]
      properties:
        status: {type: string, enum: [passing, warning, critical]}
    Deleted:
      type: object
      required: [deleted]
      properties:
        deleted: {type: boolean, description: Whether it existed.}
    Controlled:
      type: object
      required: [revision, incomplete, control, ownerObeys]
      properties:
        revision: {type: integer, format: int64}
        incomplete: {$ref: "#/components/schemas/Incomplete"}
        control:
          description: Null if no override remains.
          anyOf: [{$ref: "#/components/schemas/Control"}, {type: "null"}]
        ownerObeys: {type: boolean}
        warning: {type: string, description: Present if clients that read keys directly still send the instance traffic.}
    Undrained:
      type: object
      required: [revision, incomplete, control]
      properties:
        revision: {type: integer, format: int64}
        incomplete: {$ref: "#/components/schemas/Incomplete"}
        control:
          description: Null if no override remains.
          anyOf: [{$ref: "#/components/schemas/Control"}, {type: "null"}]
        warning: {type: string, description: Present if the application itself keeps the instance drained.}
    Error:
      type: object
      required: [code, message]
      properties:
        code: {type: integer, description: The gRPC status code.}
        message: {type: string}
    InstanceName:
      type: object
      required: [service, id]
      properties:
        namespace: {type: string, default: default}
        service: {type: string}
        id: {type: string}
      additionalProperties: false
    Registration:
      type: object
      required: [service, endpoints]
      properties:
        namespace: {type: string, default: default}
        service: {type: string}
        id: {type: string, description: "Defaults to the host:port of the first endpoint."}
        endpoints:
          type: array
          items: {type: string}
          minItems: 1
          description: "URLs with ports, such as http://10.0.0.8:8080."
        version: {type: string}
        weight:
          type: integer
          minimum: 1
          maximum: 2147483647
          description: "Defaults to the weight in the metadata, or 100."
        metadata: {type: object, additionalProperties: {type: string}}
        lease: {type: string, description: "A hexadecimal lease ID."}
        checks: {type: array, items: {$ref: "#/components/schemas/CheckDefinition"}}
      additionalProperties: false
    CheckDefinition:
      description: Requires either url or ttl.
      type: object
      properties:
        id: {type: string, description: "Defaults to the URL's scheme, or ttl."}
        url: {type: string, description: The URL that the members probe.}
        ttl: {type: string, description: "How often the check must be renewed, such as 10s, 5m or 1h."}
        interval: {type: string, default: "10s", description: "The time between probes, such as 10s, 5m or 1h."}
        timeout: {type: string, default: "2s"}
        passes: {type: integer, minimum: 1, default: 1}
        failures: {type: integer, minimum: 1, default: 1}
        removeAfter:
          type: string
          description: "Deregisters the instance after the check has been critical for this long, such as 10s, 5m or 1h."
        method: {type: string, default: GET}
        headers: {type: object, additionalProperties: {type: string}}
        body: {type: string}
        redirects: {type: boolean, default: true}
        verify: {type: boolean, default: true}
        serverName: {type: string}
      additionalProperties: false
    Renewal:
      type: object
      required: [service, id]
      properties:
        namespace: {type: string, default: default}
        service: {type: string}
        id: {type: string}
        check: {type: string, default: ttl}
        status: {type: string, enum: [passing, warning, critical], default: passing}
        reason: {type: string}
      additionalProperties: false
    Drain:
      type: object
      required: [service, id]
      properties:
        namespace: {type: string, default: default}
        service: {type: string}
        id: {type: string}
        reason: {type: string}
        by: {type: string, description: "Who drained the instance. Replaced by the user name if authentication is enabled."}
      additionalProperties: false
    Weight:
      type: object
      required: [service, id]
      properties:
        namespace: {type: string, default: default}
        service: {type: string}
        id: {type: string}
        weight:
          type: integer
          minimum: 1
          maximum: 2147483647
          description: "Omit to restore the registered weight."
      additionalProperties: false
