package disk

import "sync"

// job is a unit of work for a workerPool.
type job interface{ run() }

// workerPool runs jobs in FIFO order on at most limit goroutines. An idle pool has no goroutines.
type workerPool struct {
	limit   int
	worker  func() // the work method value, bound once to avoid an allocation per goroutine
	mutex   sync.Mutex
	running int
	queue   []job
	head    int // index of the first waiting job
	active  sync.WaitGroup
}

func (p *workerPool) init(limit int) { p.limit, p.worker = limit, p.work }

// submit queues the job to run as soon as a goroutine is free. It does not block.
func (p *workerPool) submit(j job) {
	p.mutex.Lock()
	if p.head > 0 && len(p.queue) == cap(p.queue) { // reuse the slots of jobs already taken
		n := copy(p.queue, p.queue[p.head:])
		clear(p.queue[n:])
		p.queue, p.head = p.queue[:n], 0
	}
	p.queue = append(p.queue, j)
	start := p.running < p.limit
	if start {
		p.running++
		p.active.Add(1)
	}
	p.mutex.Unlock()
	if start {
		go p.worker()
	}
}

// work runs jobs until the queue is empty.
func (p *workerPool) work() {
	defer p.active.Done()
	for j := p.next(); j != nil; j = p.next() {
		j.run()
	}
}

// next dequeues a job, or returns nil if the goroutine should exit.
func (p *workerPool) next() job {
	p.mutex.Lock()
	defer p.mutex.Unlock()
	if p.head == len(p.queue) {
		p.queue, p.head = p.queue[:0], 0
		p.running--
		return nil
	}
	j := p.queue[p.head]
	p.queue[p.head] = nil
	p.head++
	return j
}

// wait returns when no job is running or waiting.
func (p *workerPool) wait() { p.active.Wait() }
