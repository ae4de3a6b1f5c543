package event

// Level is the severity of an event, or the lowest severity that is logged. The names are Kafka's.
type Level int8

// No event has the level Trace, which therefore logs the same as Debug.
const (
	Trace Level = iota - 2
	Debug       // detail for a diagnosis; not logged by default
	Info        // a normal state change
	Warn        // degraded or suspicious, but no data is lost or offline
	Error       // data is lost, corrupt or offline, or an operator must act
	Fatal       // the broker exits
)

var levelNames = [...]string{"TRACE", "DEBUG", "INFO", "WARN", "ERROR", "FATAL"}

func (l Level) String() string { return levelNames[l-Trace] }
