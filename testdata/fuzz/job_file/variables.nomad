variable "a" { type = set(number) }
variable "b" { type = object({c = map(string), d = bool}) }
locals { e = concat(var.a, [join("\u00e9", [var.b.c["f"], -1.5e2])]) }
/* x */ job j { datacenters = local.e }
====
a = [2, "1"]
b = {c = {f: "%%{"}, d = "true"}
