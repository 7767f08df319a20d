#!/usr/bin/python3
"""Generates the OpenAPI description of the API and its manual pages.

    generate.py ROOT

ROOT is the root of the repository. The inputs are paths.yaml and schemas.yaml
in this directory, and the route table, testdata/routes/routes.txt.
"""

import json
import pathlib
import re
import sys
from typing import Any, Dict, Iterator, List, NamedTuple, Tuple

import yaml  # type: ignore[import]

import pages

Json = Dict[str, Any]

_SCALARS: Dict[str, Json] = {
    'text': {'type': 'string'}, 'int': {'type': 'integer'},
    'bool': {'type': 'boolean'}, 'any': {},
    'time': {'type': 'string', 'format': 'date-time'},
}
# OpenAPI allows only one parameter name for a path segment that two APIs share.
_SHARED = {'/v1/node/{name}': '/v1/node/{id}'}


class Route(NamedTuple):
  """One row of the route table."""
  who: str
  reads: str
  family: str


def read_routes(root: pathlib.Path) -> Dict[Tuple[str, str], Route]:
  """Returns the routes by method and path."""
  routes = {}
  text = (root / 'testdata/routes/routes.txt').read_text(encoding='utf-8')
  for line in text.splitlines()[1:]:
    path, method, rest = line.split(maxsplit=2)
    who, reads, family = re.split(r'  +', rest)[:3]
    routes[method, shared(path.replace('...}', '}'))] = Route(who, reads,
                                                              family)
  return routes


def shared(path: str) -> str:
  return _SHARED.get(path, path)


def is_optional(kind: Any) -> bool:
  return isinstance(kind, str) and kind.endswith('?')


def schema_of(kind: Any) -> Json:
  """Returns the JSON schema for a type in the notation of schemas.yaml."""
  if isinstance(kind, list):
    return {'type': 'array', 'items': schema_of(kind[0])}
  if isinstance(kind, dict) and '*' in kind:
    return {'type': 'object', 'additionalProperties': schema_of(kind['*'])}
  if isinstance(kind, dict):
    required = [name for name, of in kind.items() if not is_optional(of)]
    return {'type': 'object',
            'properties': {name: schema_of(of) for name, of in kind.items()},
            **({'required': required} if required else {})}
  if is_optional(kind):
    return {'anyOf': [schema_of(kind[:-1]), {'type': 'null'}]}
  return _SCALARS.get(kind, {'$ref': f'#/components/schemas/{kind}'})


def content_of(kind: Any) -> Json:
  if isinstance(kind, str) and '/' in kind:
    return {'content': {kind: {}}}
  return {'content': {'application/json': {'schema': schema_of(kind)}}}


def curl_line(method: str, path: str, details: Json, route: Route) -> str:
  """Returns the example curl command for an operation."""
  on_socket = (details.get('socket') or details.get('new') or
               route.who == 'this host')
  words = ['curl',
           '--unix-socket "$JACO_SOCKET"' if on_socket else '-K jaco.curl']
  if method != 'GET':
    words.append(f'-X {method}')
  if 'body' in details:
    body = re.sub(r'\$[A-Z_]+', lambda name: f'\'"{name[0]}"\'',
                  details['body'])
    words.append(f"-d '{body}'")
  if 'curl' in details:
    words.append(details['curl'])
  server = 'http://jaco' if on_socket else '$API'
  return ' '.join([*words, f'"{server}{details.get("at", path)}"'])


def parameters_of(path: str, details: Json, sets: Json) -> List[Json]:
  in_path = [{'name': name, 'in': 'path', 'required': True,
              'schema': _SCALARS['text']}
             for name in re.findall(r'{(\w+)}', path)]
  names = [name for word in details.get('query', '').split()
           for name in sets.get(word, word).split()]
  return in_path + [{'$ref': f'#/components/parameters/{name}'}
                    for name in names]


def operation_of(method: str, path: str, summary: str, details: Json,
                 route: Route, sets: Json) -> Json:
  """Returns one OpenAPI operation, without its tag."""
  status = str(details.get('status', 200))
  if 'ws_handshake' in details.get('query', ''):
    success = '101'
  else:
    success = status if status < '400' or status == '501' else '200'
  answer = content_of(details['out']) if 'out' in details else {}
  error = 'Error' if route.family == 'jaco' else 'text/plain'
  operation = {
      'summary': summary,
      'operationId': '_'.join([method.lower(), *re.findall(r'\w+', path)]) +
                     ('_index' if path.endswith('/') else ''),
      'x-who': route.who,
      'x-reads': route.reads,
      'parameters': parameters_of(shared(path), details, sets),
      'responses': {
          success:
              {'description': 'The response.', **answer},
          'default': {'description': 'An error.', **content_of(error)}},
      'x-example': {'curl': curl_line(method, path, details, route),
                    'status': int(status), 'new': details.get('new', False)},
  }
  if 'in' in details:
    operation['requestBody'] = content_of(details['in'])
  if route.who == 'anybody':
    operation['security'] = []
  return operation


def operations_in(page: Json) -> Iterator[Tuple[str, str, str, Json]]:
  """Yields the method, path, summary and details of a page's operations."""
  for name, (summary, details) in page['operations'].items():
    method, path = name.split()
    yield method, path, summary, details
  for name in page.get('unsupported', []):
    method, path = name.split()
    yield method, path, 'Not supported yet.', {
        'status': 501, 'at': path.replace('{id}', 'web')}


def paths_of(source: Json, routes: Dict[Tuple[str, str], Route],
             sets: Json) -> Json:
  """Returns the OpenAPI paths; raises KeyError for an unknown route."""
  paths: Json = {}
  for tag, page in source.items():
    for order, (method, path, summary, details) in enumerate(
        operations_in(page)):
      methods = paths.setdefault(shared(path), {})
      twins = ['POST'] if method == 'PUT' and (
          'POST', shared(path)) in routes else []
      for one in [method, *twins]:
        operation = operation_of(one, path, summary, details,
                                 routes[one, shared(path)], sets)
        if one == method:
          operation['x-example']['order'] = order
        else:
          del operation['x-example']
        methods[one.lower()] = {'tags': [tag], **operation}
  return paths


def describe(root: pathlib.Path) -> Json:
  """Returns the OpenAPI description."""
  source, types = (
      yaml.safe_load((root / 'tools/api' / name).read_text(encoding='utf-8'))
      for name in ('paths.yaml', 'schemas.yaml'))
  return {
      'openapi': '3.1.0',
      'info': {'title': 'jaco', 'version': '1',
               'description': 'The jacod API. All GET paths also accept HEAD.'},
      'servers': [{'url': 'https://localhost:7000'}],
      'security': [{'bearer': []}, {'nomad': []}, {'user': []}],
      'tags': [{'name': tag, 'description': page['title'],
                'x-files': page.get('files', {})}
               for tag, page in source.items()],
      'paths': paths_of(source, read_routes(root), types['sets']),
      'components': {
          'securitySchemes': {
              'bearer': {'type': 'http', 'scheme': 'bearer'},
              'nomad': {'type': 'apiKey', 'in': 'header',
                        'name': 'X-Nomad-Token'},
              'user': {'type': 'http', 'scheme': 'basic'}},
          'parameters': {
              name: {'name': name, 'in': 'query', 'description': text,
                     'schema': schema_of(kind)}
              for name, (kind, text) in types['parameters'].items()},
          'schemas': {name: schema_of(kind)
                      for name, kind in types['schemas'].items()}},
  }


def as_text(description: Json) -> str:
  """Returns JSON with one line for each operation, parameter and schema."""
  def dump(value: Any, depth: int) -> str:
    if depth == 3 or not isinstance(value, dict):
      return json.dumps(value)
    lines = [f'{"  " * (depth + 1)}{json.dumps(name)}: {dump(item, depth + 1)}'
             for name, item in value.items()]
    return '{\n' + ',\n'.join(lines) + '\n' + '  ' * depth + '}'
  return dump(description, 0) + '\n'


def generated(root: pathlib.Path) -> Dict[pathlib.Path, str]:
  """Returns the contents of each generated file, by path."""
  description = describe(root)
  folder = root / 'docs/manual/reference/api'
  return {folder / 'openapi.json': as_text(description),
          **{folder / name: text
             for name, text in pages.pages_of(description).items()}}


if __name__ == '__main__':
  for _path, _text in generated(pathlib.Path(sys.argv[1])).items():
    _path.write_text(_text, encoding='utf-8')
