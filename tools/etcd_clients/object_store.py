"""Makes the etcd gRPC calls of a Kubernetes API server's storage layer."""

import importlib
import queue
from typing import Any, Dict, Iterator, List, Optional, Tuple

PREFIX = b'/registry/'
PREFIX_END = b'/registry0'
COMPACT_KEY = b'compact_rev_key'
PAGE = 40  # objects per page of a list
CALL_SECONDS_MAX = 20
# WatchRequest{progress_request: {}}, which python3-etcd3 has no message for.
PROGRESS_REQUEST = b'\x1a\x00'


class Gone(Exception):
  """Raised when the requested revision has been compacted."""


class Store:
  """One client with its own connection."""

  def __init__(self, port: int) -> None:
    self.grpc: Any = importlib.import_module('grpc')
    self._rpc: Any = importlib.import_module('etcd3.etcdrpc')
    self._channel = self.grpc.insecure_channel('127.0.0.1:%d' % port)
    self._keys = self._rpc.KVStub(self._channel)
    self._leases = self._rpc.LeaseStub(self._channel)

  def close(self) -> None:
    """Closes the connection."""
    self._channel.close()

  def _page(self, key: bytes, revision: int) -> Any:
    try:
      return self._keys.Range(
          self._rpc.RangeRequest(key=key, range_end=PREFIX_END, limit=PAGE,
                                 revision=revision), timeout=CALL_SECONDS_MAX)
    except self.grpc.RpcError as error:
      if 'has been compacted' in error.details():
        raise Gone from error
      raise

  def list(self) -> Tuple[int, Dict[bytes, int]]:
    """Lists all objects at the revision of the first page.

    Returns that revision and the mod revision of each object.
    """
    objects: Dict[bytes, int] = {}
    page = self._page(PREFIX, 0)
    revision = page.header.revision
    while True:
      objects.update((each.key, each.mod_revision) for each in page.kvs)
      if not page.more:
        return revision, objects
      page = self._page(page.kvs[-1].key + b'\0', revision)

  def grant(self, seconds: int) -> int:
    """Grants a lease for event objects and returns its ID."""
    return int(self._leases.LeaseGrant(
        self._rpc.LeaseGrantRequest(TTL=seconds), timeout=CALL_SECONDS_MAX).ID)

  def get(self, key: bytes) -> int:
    """Returns the object's mod revision, or 0 if it does not exist."""
    found = self._keys.Range(self._rpc.RangeRequest(key=key),
                             timeout=CALL_SECONDS_MAX).kvs
    return int(found[0].mod_revision) if found else 0

  def change(self, key: bytes, revision: int, value: Optional[bytes],
             lease: int = 0) -> Tuple[bool, int]:
    """Puts the object if its mod revision equals `revision`.

    Deletes the object instead if `value` is None. Returns whether the change
    was made, and the object's current mod revision.
    """
    rpc = self._rpc
    compare = rpc.Compare(result=rpc.Compare.EQUAL, target=rpc.Compare.MOD,
                          key=key, mod_revision=revision)
    if value is None:
      change = rpc.RequestOp(
          request_delete_range=rpc.DeleteRangeRequest(key=key))
    else:
      change = rpc.RequestOp(
          request_put=rpc.PutRequest(key=key, value=value, lease=lease))
    answer = self._keys.Txn(
        rpc.TxnRequest(compare=[compare], success=[change],
                       failure=[self._read(key)]), timeout=CALL_SECONDS_MAX)
    if answer.succeeded:
      return True, 0 if value is None else int(answer.header.revision)
    found = answer.responses[0].response_range.kvs
    return False, int(found[0].mod_revision) if found else 0

  def _read(self, key: bytes) -> Any:
    return self._rpc.RequestOp(request_range=self._rpc.RangeRequest(key=key))

  def compact(self, version: int, revision: int) -> Tuple[int, int]:
    """Compacts at `revision` if the compaction key still has `version`.

    Only one of several concurrent callers succeeds. Returns the key's current
    version and the store's current revision.
    """
    rpc = self._rpc
    compare = rpc.Compare(result=rpc.Compare.EQUAL, key=COMPACT_KEY,
                          target=rpc.Compare.VERSION, version=version)
    put = rpc.PutRequest(key=COMPACT_KEY, value=b'%d' % revision)
    answer = self._keys.Txn(
        rpc.TxnRequest(compare=[compare],
                       success=[rpc.RequestOp(request_put=put)],
                       failure=[self._read(COMPACT_KEY)]),
        timeout=CALL_SECONDS_MAX)
    if not answer.succeeded:
      found = answer.responses[0].response_range.kvs[0]
      return int(found.version), int(answer.header.revision)
    if revision > 0:
      self._keys.Compact(rpc.CompactionRequest(revision=revision),
                         timeout=CALL_SECONDS_MAX)
    return version + 1, int(answer.header.revision)

  def watch(self, revision: int) -> 'Watch':
    """Returns a watch of all objects, starting at `revision`."""
    create = self._rpc.WatchCreateRequest(
        key=PREFIX, range_end=PREFIX_END, start_revision=revision,
        prev_kv=True, progress_notify=True)
    call = self._channel.stream_stream(
        '/etcdserverpb.Watch/Watch', request_serializer=None,
        response_deserializer=self._rpc.WatchResponse.FromString)
    return Watch(call, self._rpc.WatchRequest(
        create_request=create).SerializeToString())


class Watch:
  """A gRPC stream with one watch."""

  def __init__(self, call: Any, create: bytes) -> None:
    self._requests: 'queue.Queue[Optional[bytes]]' = queue.Queue()
    self._requests.put(create)
    self._answers = call(iter(self._requests.get, None),
                         metadata=[('hasleader', 'true')])

  def answers(self) -> Iterator[Tuple[int, List[Any]]]:
    """Yields the revision and the events of each response.

    A response without events means that all events up to its revision have been
    delivered. Raises Gone or a gRPC error.
    """
    for answer in self._answers:
      if answer.canceled:
        raise Gone
      if not answer.created:
        yield answer.header.revision, list(answer.events)

  def ask_for_progress(self) -> None:
    """Requests a progress notification, which has no events."""
    self._requests.put(PROGRESS_REQUEST)

  def is_open(self) -> bool:
    """Returns whether the stream is still active."""
    return bool(self._answers.is_active())

  def end(self) -> None:
    """Cancels the stream, which makes answers() raise an error."""
    self._requests.put(None)
    self._answers.cancel()
