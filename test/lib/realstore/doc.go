// Package realstore runs real coordination stores for tests: etcd as one process or as three members, Consul,
// and kube-apiserver. All of them listen on the loopback interface, are processes of their own, so that a test
// can kill, stop and restart them, and end with the test, also when it fails or panics. Start with
// [StartEtcd], [StartConsul] or [StartAPIServer].
//
// A [Proxy] or an [HTTPProxy] between a store and its client counts, delays or cuts traffic, or
// responds instead of the store.
package realstore
