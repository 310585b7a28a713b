// Package exposition writes metrics in the Prometheus text format and in OpenMetrics.
//
// Package expfmt of the Prometheus library can't write the same series. Its text format has the bucket
// label le="1" instead of le="1.0", and both its formats have le="2e+06" instead of le="2000000.0". That
// would change the identity of existing series. It also lacks the OpenMetrics type info.
//
// It is slower too. With 10,000 jobs, a scrape takes about 40 ms of CPU time. expfmt takes 70 ms only to
// encode the finished families, and 590 ms with a registry. This package adds 10 kB of code to the binary.
package exposition
