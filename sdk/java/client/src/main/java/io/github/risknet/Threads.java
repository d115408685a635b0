package io.github.risknet;

import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;

/** The library's threads never keep a program from ending. */
final class Threads {
  private Threads() {}

  static ThreadFactory named(String name) {
    return task -> {
      Thread thread = new Thread(task, "risknet-" + name);
      thread.setDaemon(true);
      return thread;
    };
  }

  /** Returns an executor whose threads end when they are idle. */
  static ThreadPoolExecutor pool(String name, int threads, int queue) {
    ThreadPoolExecutor pool = new ThreadPoolExecutor(
        threads, threads, 1, TimeUnit.MINUTES, new LinkedBlockingQueue<>(queue), named(name));
    pool.allowCoreThreadTimeOut(true);
    return pool;
  }
}
