package io.github.risknet;

import com.google.gson.JsonObject;
import java.io.IOException;
import java.net.SocketException;
import java.security.cert.CertificateException;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicReference;
import java.util.concurrent.locks.LockSupport;
import javax.net.ssl.SSLException;

/**
 * The connections to one server. Each has a thread that takes calls from one queue. So no call
 * waits for a handshake while another connection is free, and no caller blocks on a socket. The
 * connection that became idle last is used first, so that the spare ones time out after a burst.
 */
final class Pool {
  private static final int MAX_CONNECTIONS = 64; // a node allows 512 for each certificate
  private static final int MAX_HANDSHAKES = 8;
  private static final int MAX_WAITING = 10_000;
  private static final Duration IDLE_TIMEOUT = Duration.ofSeconds(30);
  /** A late answer is still read, because a new connection would cost more. */
  private static final long MIN_READ_MILLIS = 2000;
  /** The time that a node gets to answer an abandoned check, for the same reason. */
  private static final long HANG_UP_NANOS = TimeUnit.MILLISECONDS.toNanos(100);

  static final class Call extends CompletableFuture<JsonObject> {
    private final long hangUpAt = System.nanoTime() + HANG_UP_NANOS;
    /** Set while the answer is awaited. Only the thread that clears it may reuse or close it. */
    private final AtomicReference<Connection> connection = new AtomicReference<>();
    private Request request;
    private long deadline;
    private boolean isRepeated;

    /** Cancels a check and closes its connection, so that a paused node does not count it later. */
    void abandon() {
      if (cancel(false)) {
        long delay = hangUpAt - System.nanoTime();
        delayedExecutor(delay, TimeUnit.NANOSECONDS, Runnable::run).execute(this::hangUp);
      }
    }

    private void hangUp() {
      Connection awaited = connection.getAndSet(null);
      try {
        if (awaited != null) {
          awaited.close();
        }
      } catch (IOException expected) {
        // The connection has ended in any case.
      }
    }
  }

  final String address;
  private final Tls tls;
  private final Duration idleTimeout;
  private final Deque<Call> waiting = new ArrayDeque<>();
  /** The idle threads that have not been woken, with the newest first. */
  private final Deque<Thread> sleepers = new ArrayDeque<>();
  private int threads;
  private int connecting;
  private int idle;
  /** A broken connection ends its generation, because the others are probably broken too. */
  private int generation;
  private boolean isClosed;

  Pool(String address, Tls tls) {
    this(address, tls, IDLE_TIMEOUT);
  }

  Pool(String address, Tls tls, Duration idleTimeout) {
    this.address = address;
    this.tls = tls;
    this.idleTimeout = idleTimeout;
  }

  /** Queues a call. The caller keeps its own time, and cancels the future when it gives up. */
  synchronized Call send(Request request, long deadline) {
    Call call = new Call();
    call.request = request;
    call.deadline = deadline;
    dropCancelled();
    if (isClosed || waiting.size() >= MAX_WAITING) {
      String why = isClosed ? ": the client is closed" : ": too many calls are waiting";
      call.completeExceptionally(RisknetException.unavailable(address + why));
    } else {
      waiting.add(call);
      wakeNewest();
      RisknetException failure = grow();
      if (failure != null) {
        call.completeExceptionally(failure);
      }
    }
    return call;
  }

  JsonObject call(Request request, Duration timeout) {
    Future<JsonObject> answer = send(request, System.nanoTime() + timeout.toNanos());
    try {
      return answer.get(timeout.toNanos(), TimeUnit.NANOSECONDS);
    } catch (ExecutionException e) {
      RisknetException cause = (RisknetException) e.getCause();
      throw new RisknetException(cause.code(), cause.getMessage()); // with the caller's stack
    } catch (TimeoutException e) {
      throw RisknetException.unavailable(address + ": no answer in time");
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw RisknetException.unavailable(address + ": the call was interrupted");
    } finally {
      answer.cancel(false);
    }
  }

  synchronized void close() {
    isClosed = true;
    wakeAll();
  }

  private void wakeNewest() {
    if (!sleepers.isEmpty()) {
      LockSupport.unpark(sleepers.pop());
    }
  }

  private void wakeAll() {
    while (!sleepers.isEmpty()) {
      wakeNewest();
    }
  }

  private void dropCancelled() {
    while (!waiting.isEmpty() && waiting.peek().isDone()) {
      waiting.remove();
    }
  }

  /** Returns why no connection will take the waiting calls, or null. */
  private RisknetException grow() {
    dropCancelled();
    boolean hasRoom = threads < MAX_CONNECTIONS && connecting < MAX_HANDSHAKES;
    if (hasRoom && waiting.size() > idle + connecting) {
      try {
        Threads.named(address).newThread(this::run).start();
        threads++;
        connecting++;
      } catch (OutOfMemoryError e) { // the process is at its limit of threads
        return threads > 0 ? null : RisknetException.unavailable(address + ": " + e.getMessage());
      }
    }
    return null;
  }

  private void run() {
    RisknetException failure = null;
    try (Connection connection = new Connection(address)) {
      failure = open(connection);
      if (failure == null) {
        serve(connection, opened());
      }
    } catch (IOException expected) {
      // The connection has ended in any case.
    } finally {
      for (Call call : ended(failure != null)) {
        call.completeExceptionally(failure);
      }
    }
  }

  private RisknetException open(Connection connection) {
    try {
      connection.open(tls);
      // In TLS 1.3, only the first answer shows whether the server accepts the certificate.
      connection.exchange(Request.PROBE, (int) MIN_READ_MILLIS);
      return null;
    } catch (IOException | CertificateException | RuntimeException | LinkageError e) {
      return explain(e, connection);
    }
  }

  private synchronized int opened() {
    connecting--;
    return generation;
  }

  /** Returns the calls that fail, because there is no connection and none could be opened. */
  private synchronized List<Call> ended(boolean hasFailedToOpen) {
    threads--;
    List<Call> failed = new ArrayList<>();
    if (!hasFailedToOpen) {
      grow();
      return failed;
    }
    connecting--;
    if (threads == connecting) {
      failed.addAll(waiting);
      waiting.clear();
    }
    return failed;
  }

  private void serve(Connection connection, int born) {
    for (Call call = take(born); call != null; call = take(born)) {
      long millisLeft = TimeUnit.NANOSECONDS.toMillis(call.deadline - System.nanoTime());
      int timeout = (int) Math.max(millisLeft, MIN_READ_MILLIS);
      call.connection.set(connection);
      try {
        call.complete(connection.exchange(call.request, timeout));
      } catch (RisknetException e) {
        call.completeExceptionally(e);
      } catch (IOException | RuntimeException | LinkageError e) {
        boolean isAbandoned = call.connection.getAndSet(null) == null;
        if (!isAbandoned && !repeatAfterBreak(call, born)) {
          call.completeExceptionally(explain(e, connection));
        }
        return;
      }
      if (call.connection.getAndSet(null) == null) {
        return; // the answer arrived just as the call was abandoned
      }
    }
  }

  /** Returns null if the connection should end. */
  private Call take(int born) {
    Thread self = Thread.currentThread();
    long idleUntil = System.nanoTime() + idleTimeout.toNanos();
    for (boolean hasSlept = false; ; hasSlept = true) {
      long nanosLeft = idleUntil - System.nanoTime();
      synchronized (this) {
        if (hasSlept) {
          idle--;
          sleepers.remove(self);
        }
        dropCancelled();
        if (born == generation && !waiting.isEmpty()) {
          Call call = waiting.remove();
          grow();
          return call;
        }
        if (born != generation || isClosed || nanosLeft <= 0 || self.isInterrupted()) {
          return null;
        }
        idle++;
        sleepers.push(self);
      }
      LockSupport.parkNanos(this, nanosLeft); // Object.notify would wake the oldest thread
    }
  }

  /** A call gets one more try, because a server that restarts closes idle connections. */
  private synchronized boolean repeatAfterBreak(Call call, int born) {
    generation = Math.max(generation, born + 1);
    wakeAll();
    if (call.isRepeated) {
      return false;
    }
    call.isRepeated = true;
    waiting.addFirst(call);
    return true;
  }

  private RisknetException explain(Throwable e, Connection connection) {
    String text = address + ": " + e.getMessage();
    // A server that refuses the certificate may hang up before its TLS alert is read.
    boolean hasHungUp = e instanceof SocketException && connection.hasReachedServer();
    if (e instanceof SSLException || hasHungUp) {
      text += "; check the CA, the address, and that " + tls.certificate + " is still valid";
    } else if (e instanceof LinkageError) {
      text += "; use the versions of Gson and HttpCore that risknet-client declares";
    }
    return RisknetException.unavailable(text);
  }
}
