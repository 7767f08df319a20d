"""The pages of the manual that follow from the OpenAPI description."""

from typing import Any, Dict, Iterator, List, Tuple

Json = Dict[str, Any]

_HEAD = """<!-- tools/api/generate.py writes this page. -->
# Paths: {title}

[The list of paths](paths.md) says how to run the examples.
"""

_INDEX = """<!-- tools/api/generate.py writes this page. -->
# All paths of the API

Each path with who may call it, its parameters and bodies, and an example.

{pages}

[openapi.json](openapi.json) has the same for programs. `POST` works wherever
`PUT` does on Nomad's paths, and `HEAD` wherever `GET` does.
[Who may do what](../access.md) explains the rights. The examples need this, and
names in capitals where they show some:

```sh
API=https://10.0.0.5:7000
(umask 077; printf 'cacert = %s\\nheader = "Authorization: Bearer %s"\\n' \\
    "$JACO_CA_CERT" "$JACO_TOKEN" >jaco.curl)
```

`jaco api METHOD PATH [--data BODY]` sends the same requests, and finds the
server as all commands do.

## Parameters

| | |
|---|---|
{parameters}

## Bodies

A member with `?` may be absent or null. Answers may have further members.

| | |
|---|---|
{schemas}
"""


def examples_of(description: Json, tag: str) -> List[Tuple[str, str, Json]]:
  """Method, path and operation of each example of a page, in their order."""
  found = [(method.upper(), path, operation)
           for path, methods in description['paths'].items()
           for method, operation in methods.items()
           if operation['tags'] == [tag] and 'x-example' in operation]
  return sorted(found, key=lambda one: one[2]['x-example']['order'])


def shape_of(schema: Json) -> str:
  """A schema in short, as `{name, [Job]}`."""
  if '$ref' in schema:
    return str(schema['$ref'].split('/')[-1])
  if 'anyOf' in schema:
    return shape_of(schema['anyOf'][0]) + '?'
  if 'items' in schema:
    return f'[{shape_of(schema["items"])}]'
  if 'additionalProperties' in schema:
    return f'{{NAME: {shape_of(schema["additionalProperties"])}}}'
  if 'properties' in schema:
    return '{' + ', '.join(f'{name}: {shape_of(of)}'
                           for name, of in schema['properties'].items()) + '}'
  return str(schema.get('type', 'any'))


def body_of(holder: Json) -> str:
  (media, content), = holder['content'].items()
  return shape_of(content['schema']) if content else str(media)


def facts_of(operation: Json) -> Iterator[str]:
  """The sentences behind the summary."""
  yield f'Who: {operation["x-who"]}.'
  names = [f'`{parameter["$ref"].split("/")[-1]}`'
           for parameter in operation['parameters'] if '$ref' in parameter]
  if names:
    yield f'Parameters: {", ".join(names)}.'
  if 'requestBody' in operation:
    yield f'Takes `{body_of(operation["requestBody"])}`.'
  for status, answer in operation['responses'].items():
    if status != 'default' and 'content' in answer:
      yield f'Gives `{body_of(answer)}`.'


def section_of(method: str, path: str, operation: Json) -> str:
  example = operation['x-example']
  where = ', at a server without a cluster' if example['new'] else ''
  return (f'\n## `{method} {path}`\n\n'
          f'{operation["summary"]} {" ".join(facts_of(operation))}\n\n'
          f'```sh\n{example["curl"]}  # {example["status"]}{where}\n```\n')


def pages_of(description: Json) -> Dict[str, str]:
  """The text of each page, by the name of its file."""
  pages = {}
  for tag in description['tags']:
    text = _HEAD.format(title=tag['description'].lower())
    for name, content in tag['x-files'].items():
      text += f"\n```sh\necho '{content}' >{name}\n```\n"
    for example in examples_of(description, tag['name']):
      text += section_of(*example)
    pages[f'paths-{tag["name"]}.md'] = text
  components = description['components']
  pages['paths.md'] = _INDEX.format(
      pages='\n'.join(f'- [{tag["description"]}](paths-{tag["name"]}.md)'
                      for tag in description['tags']),
      parameters='\n'.join(f'| `{name}` | {one["description"]} |'
                           for name, one in components['parameters'].items()),
      schemas='\n'.join(f'| {name} | `{shape_of(one)}` |'
                        for name, one in components['schemas'].items()))
  return pages
