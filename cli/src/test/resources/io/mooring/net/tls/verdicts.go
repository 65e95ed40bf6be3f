// Records Go's verdicts for GoVerdictsTest, from real handshakes on loopback.
//
// A line of the input has four fields with tabs between them: a name, the trusted certificates, the
// presented ones, and the private key. The last three are DER in base64.
package main

import (
	"bufio"
	"crypto/ed25519"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"encoding/base64"
	"fmt"
	"net"
	"os"
	"runtime"
	"strings"
)

func main() {
	fmt.Printf("# As what %s accepts each chain. Written by verdicts.go.\n", runtime.Version())
	lines := bufio.NewScanner(os.Stdin)
	lines.Buffer(nil, 1<<20)
	for lines.Scan() {
		fields := strings.Split(lines.Text(), "\t")
		fmt.Printf("%s\t%s\n", verdict(decode(fields[1]), decode(fields[2]), decode(fields[3])[0]), fields[0])
	}
	if lines.Err() != nil {
		panic(lines.Err())
	}
}

func verdict(trusted, presented [][]byte, keyDer []byte) string {
	pool := x509.NewCertPool()
	for _, der := range trusted {
		ca, err := x509.ParseCertificate(der)
		if err != nil {
			return "none" // etcd does not start with such a file
		}
		pool.AddCert(ca)
	}
	key, err := x509.ParsePKCS8PrivateKey(keyDer)
	if err != nil {
		fmt.Fprintln(os.Stderr, "a key that Go cannot use:", err)
		return "none"
	}
	tried := tls.Certificate{Certificate: presented, PrivateKey: key}
	client := connects(
		&tls.Config{
			InsecureSkipVerify:   true,
			GetClientCertificate: func(*tls.CertificateRequestInfo) (*tls.Certificate, error) { return &tried, nil },
		},
		&tls.Config{Certificates: []tls.Certificate{regular}, ClientAuth: tls.RequireAndVerifyClientCert, ClientCAs: pool})
	server := connects(
		&tls.Config{RootCAs: pool, ServerName: "localhost"},
		&tls.Config{Certificates: []tls.Certificate{tried}})
	switch {
	case client && server:
		return "both"
	case client:
		return "client"
	case server:
		return "server"
	}
	return "none"
}

// The server of the handshakes in which a client is tried.
var regular = func() tls.Certificate {
	public, private, _ := ed25519.GenerateKey(nil)
	der, err := x509.CreateCertificate(rand.Reader, &x509.Certificate{}, &x509.Certificate{}, public, private)
	if err != nil {
		panic(err)
	}
	return tls.Certificate{Certificate: [][]byte{der}, PrivateKey: private}
}()

func connects(client, server *tls.Config) bool {
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		panic(err)
	}
	defer listener.Close()
	accepted := make(chan bool)
	go func() {
		socket, err := listener.Accept()
		if err != nil {
			panic(err)
		}
		err = tls.Server(socket, server).Handshake()
		socket.Close()
		accepted <- err == nil
	}()
	connection, err := tls.Dial("tcp", listener.Addr().String(), client)
	if err == nil {
		defer connection.Close()
	}
	return <-accepted && err == nil
}

func decode(field string) (all [][]byte) {
	for _, word := range strings.Fields(field) {
		der, err := base64.StdEncoding.DecodeString(word)
		if err != nil {
			panic(err)
		}
		all = append(all, der)
	}
	return all
}
