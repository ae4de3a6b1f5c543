package disk

import "sync"

// job is a unit of work for a workerPool.
type job interface{ run() }

// workerPool runs jobs in FIFO order on at most limit goroutines.
type workerPool struct {
	limit int
	// maxIdle goroutines stay while there are no jobs. One that runs steps of the loop would otherwise
	// have to grow its stack for each job.
	maxIdle int
	idle    int
	wake    chan struct{} // one signal per idle goroutine that is needed again
	worker  func()        // the work method value, bound once to avoid an allocation per goroutine
	mutex   sync.Mutex
	running int
	queue   []job
	head    int // index of the first waiting job
	active  sync.WaitGroup
}

func (p *workerPool) init(limit, maxIdle int) {
	p.limit, p.maxIdle, p.worker, p.wake = limit, maxIdle, p.work, make(chan struct{}, limit+maxIdle)
}

// submit queues the job to run as soon as a goroutine is free. It does not block.
func (p *workerPool) submit(j job) {
	p.mutex.Lock()
	if p.head > 0 && len(p.queue) == cap(p.queue) { // reuse the slots of jobs already taken
		n := copy(p.queue, p.queue[p.head:])
		clear(p.queue[n:])
		p.queue, p.head = p.queue[:n], 0
	}
	p.queue = append(p.queue, j)
	start, isIdle := p.running < p.limit, p.idle > 0
	if start {
		p.running++
		p.idle = max(p.idle-1, 0)
		p.active.Add(1)
	}
	p.mutex.Unlock()
	switch {
	case start && isIdle:
		p.wake <- struct{}{}
	case start:
		go p.worker()
	}
}

// work runs jobs until the queue is empty and the pool has enough idle goroutines.
func (p *workerPool) work() {
	for {
		j, stays := p.next()
		if j != nil {
			j.run()
			continue
		}
		p.active.Done()
		if !stays {
			return
		}
		<-p.wake
	}
}

// next dequeues a job. If there is none, it reports whether the goroutine should wait for one.
func (p *workerPool) next() (j job, stays bool) {
	p.mutex.Lock()
	defer p.mutex.Unlock()
	if p.head == len(p.queue) {
		p.queue, p.head = p.queue[:0], 0
		p.running--
		if stays = p.idle < p.maxIdle; stays {
			p.idle++
		}
		return nil, stays
	}
	j = p.queue[p.head]
	p.queue[p.head] = nil
	p.head++
	return j, false
}

// wait returns when no job is running or waiting.
func (p *workerPool) wait() { p.active.Wait() }

// stop ends the idle goroutines, and returns when no job is running or waiting. Later jobs still run.
func (p *workerPool) stop() {
	p.mutex.Lock()
	idle := p.idle
	p.idle, p.maxIdle = 0, 0
	p.running += idle
	p.active.Add(idle)
	p.mutex.Unlock()
	for range idle {
		p.wake <- struct{}{}
	}
	p.wait()
}
