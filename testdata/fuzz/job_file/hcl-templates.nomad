locals {
c0 = ["%{if true}a%{else}b%{endif}", "%{ if false }a%{ endif }", "%{for i,v in [1,2]}${i}=${v},%{endfor}", "a ${~ 1 ~} b", "%{if true}${1}%{endif}", "${[1]}", "a\n ${~1~} \n b"]
c1 = <<E
%{ for v in [1,2] ~}
  x ${v}
%{ endfor ~}
E
c2 = <<-E
  a
  %{ for v in [1,2] ~}
    x ${v}
  %{ endfor ~}
  b
  E
c3 = <<-E
  a
  %{~ if true ~}
  b
  %{~ endif ~}
  c
  E
c4 = <<E
a

${~ 1 ~}

b
E
c5 = <<-E
  %{ if true }
   b
  %{ endif }
  E
}
job "j" {}
