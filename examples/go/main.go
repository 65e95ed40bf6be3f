// This program registers an instance with etcd's Go client, and prints the endpoints of its service
// after each change:
//
//	go run . MEMBER_URLS SERVICE ID ENDPOINT
//
// For TLS and authentication, set MOORING_TLS_CA_FILE, MOORING_USERNAME and MOORING_PASSWORD.
package main

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"encoding/json"
	"fmt"
	"log"
	"os"
	"os/signal"
	"sort"
	"strings"
	"syscall"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"
)

const (
	ttlSeconds     = 10
	requestTimeout = 5 * time.Second
)

// instance is the value of the key /services/NAME/ID.
type instance struct {
	ID        string   `json:"id"`
	Name      string   `json:"name"`
	Endpoints []string `json:"endpoints"`
}

func main() {
	if len(os.Args) != 5 {
		log.Fatal("usage: go run . MEMBER_URLS SERVICE ID ENDPOINT")
	}
	self := instance{Name: os.Args[2], ID: os.Args[3], Endpoints: []string{os.Args[4]}}

	client, err := connect(strings.Split(os.Args[1], ","))
	if err != nil {
		log.Fatal(err)
	}
	defer client.Close()

	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	defer stop()
	go retry(ctx, func() error { return watch(ctx, client, self.Name) })
	retry(ctx, func() error { return register(ctx, client, self) })
}

// connect creates a client with the CA certificate and credentials in the environment, if any.
func connect(members []string) (*clientv3.Client, error) {
	config := clientv3.Config{
		Endpoints:   members,
		DialTimeout: requestTimeout,
		Username:    os.Getenv("MOORING_USERNAME"),
		Password:    os.Getenv("MOORING_PASSWORD"),
	}
	if file := os.Getenv("MOORING_TLS_CA_FILE"); file != "" {
		pem, err := os.ReadFile(file)
		if err != nil {
			return nil, err
		}
		roots := x509.NewCertPool()
		if !roots.AppendCertsFromPEM(pem) {
			return nil, fmt.Errorf("%s contains no PEM certificate", file)
		}
		config.TLS = &tls.Config{RootCAs: roots}
	}
	return clientv3.New(config)
}

// register keeps the instance registered until ctx is canceled or the lease is lost.
func register(ctx context.Context, client *clientv3.Client, self instance) error {
	value, err := json.Marshal(self)
	if err != nil {
		return err
	}
	request, cancel := context.WithTimeout(ctx, requestTimeout)
	defer cancel()

	lease, err := client.Grant(request, ttlSeconds)
	if err != nil {
		return err
	}
	defer revoke(client, lease.ID)

	key := "/services/" + self.Name + "/" + self.ID
	_, err = client.Put(request, key, string(value), clientv3.WithLease(lease.ID))
	if err != nil {
		return err
	}
	renewals, err := client.KeepAlive(ctx, lease.ID)
	if err != nil {
		return err
	}
	for range renewals {
		// The channel closes when the lease is lost or ctx is canceled.
	}
	return fmt.Errorf("lost the lease of %s", key)
}

// revoke deregisters the instance immediately. If it fails, the lease expires after its TTL.
func revoke(client *clientv3.Client, lease clientv3.LeaseID) {
	ctx, cancel := context.WithTimeout(context.Background(), requestTimeout)
	defer cancel()
	_, _ = client.Revoke(ctx, lease)
}

// watch lists a service and then applies each change, until ctx is canceled or the watch fails.
func watch(ctx context.Context, client *clientv3.Client, service string) error {
	// The watch fails, instead of going quiet, if its member is partitioned from the leader.
	ctx, cancel := context.WithCancel(clientv3.WithRequireLeader(ctx))
	defer cancel()

	prefix := "/services/" + service + "/"
	list, err := client.Get(ctx, prefix, clientv3.WithPrefix())
	if err != nil {
		return err
	}
	values := map[string][]byte{}
	for _, kv := range list.Kvs {
		values[string(kv.Key)] = kv.Value
	}
	show(values)

	next := clientv3.WithRev(list.Header.Revision + 1)
	for update := range client.Watch(ctx, prefix, clientv3.WithPrefix(), next) {
		if err := update.Err(); err != nil {
			return err
		}
		for _, event := range update.Events {
			if event.Type == clientv3.EventTypeDelete {
				delete(values, string(event.Kv.Key))
			} else {
				values[string(event.Kv.Key)] = event.Kv.Value
			}
		}
		show(values)
	}
	return fmt.Errorf("the watch on %s was closed", prefix)
}

// show prints the endpoints of all instances, skipping values that are not instances.
func show(values map[string][]byte) {
	var endpoints []string
	for _, value := range values {
		var peer instance
		if json.Unmarshal(value, &peer) == nil {
			endpoints = append(endpoints, peer.Endpoints...)
		}
	}
	sort.Strings(endpoints)
	fmt.Printf("up: [%s]\n", strings.Join(endpoints, " "))
}

// retry runs a task again whenever it fails, until ctx is canceled.
func retry(ctx context.Context, task func() error) {
	for ctx.Err() == nil {
		if err := task(); ctx.Err() == nil {
			log.Printf("%v; retrying", err)
			time.Sleep(time.Second)
		}
	}
}
