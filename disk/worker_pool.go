package disk

import "sync"

// job is what a pool runs.
type job interface{ run() }

// workerPool runs jobs on at most limit goroutines, in the order they came. Idle, it has none.
type workerPool struct {
	limit   int
	worker  func() // work, bound once: no garbage for each goroutine
	mutex   sync.Mutex
	running int
	queue   []job
	head    int // those before are taken
	active  sync.WaitGroup
}

func (p *workerPool) init(limit int) { p.limit, p.worker = limit, p.work }

// submit has the job run as soon as a goroutine is free. It does not block.
func (p *workerPool) submit(j job) {
	p.mutex.Lock()
	if p.head > 0 && len(p.queue) == cap(p.queue) { // the place of those that are taken does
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

// work runs jobs as long as there are any.
func (p *workerPool) work() {
	defer p.active.Done()
	for j := p.next(); j != nil; j = p.next() {
		j.run()
	}
}

// next takes the first waiting job, or nil when the goroutine may go.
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
