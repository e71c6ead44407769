package owner

import "time"

// PublishGrace is how long work that is stopped waits for the answer to a request that gives a file its final name.
// Without that answer, a file that its recipient has collected meanwhile would be delivered again.
const PublishGrace = 5 * time.Second
