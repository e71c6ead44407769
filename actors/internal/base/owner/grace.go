package owner

import "time"

// PublishGrace is how long a stopped job waits for the response to the request that gives a file its final name.
// Without that response, a file that the recipient already collected would be delivered again.
const PublishGrace = 5 * time.Second
