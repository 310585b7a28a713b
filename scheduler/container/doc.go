// Package container runs jobs in containers. It is the only package that knows the Engine API of Docker and Podman.
//
// A run either executes in a running container (exec.go), or gets a new container from an image (image.go). Three parties
// take part in it:
//
//   - The helper is another instance of this program, and is the process that package run starts. It starts the work in
//     the engine, and copies the output. Masking, adoption and upgrades therefore work as they do for any process.
//   - The agent stops the work and confirms its end; see [Run.Await]. It does not need the helper for that.
//   - The state file in the data directory tells the agent, and any later agent, what the helper has done.
//
// # Why runs do not overlap
//
// The agent creates the state file before it starts the helper, and removes the file after it has recorded the run. The
// helper writes to the file how to find the work before it lets the work begin. Once the helper has exited, the work
// therefore either can never begin, or can be found. A run ends only when the engine has answered that the work is over.
//
// A frozen engine may carry out a request long after its sender has died. A command in a running container therefore
// waits for a line from the helper, and a new container that has not started is removed before its run ends.
package container
