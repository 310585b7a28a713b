// Package exposition writes metrics in the Prometheus text format and in OpenMetrics.
//
// The Prometheus library is not used for two reasons:
//
//   - Speed. With 10,000 jobs, a scrape takes 37 ms of CPU time and allocates 21 MB. A registry
//     with package expfmt takes 590 ms and 115 MB, and expfmt alone 145 ms.
//   - Compatibility. In the text format, expfmt writes the bucket label le="1.0" as le="1", which
//     changes the identity of existing series. It also lacks the OpenMetrics type info.
package exposition
