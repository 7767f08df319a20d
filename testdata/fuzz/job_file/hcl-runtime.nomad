locals {
c0 = ["${attr.x}", "a${ NOMAD_PORT_http }", node.class, "${meta["a"]}"]
c1 = upper("${attr.x}")
c2 = upper(attr.x)
c3 = true ? "${node.a}" : "b"
c4 = [for v in [1]: "${v}:${NOMAD_IP_a}"]
c5 = try(attr.x, 1)
c6 = attr.x == "a"
c7 = "%{if true}${attr.x}%{endif}"
c8 = try(var.nothing, 1)
}
job "j" {}
