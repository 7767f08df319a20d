locals {
c0 = [for i,v in ["a","b"]: "${i}${v}" if i>0]
c1 = [for k,v in {b=1,a=2}: k]
c2 = {for v in ["a","b","a"]: v=>1...}
c3 = [for k,v in setunion(["b","a"]): k]
c4 = [for v in [[1],[2]]: [for v in v: v+1]]
c5 = [[{a=[1,2]},{a=[3,4]}][*].a[0], [{a=[1,2]},{a=[3,4]}].*.a[0], "a"[*], null[*], [{a=[{b=1}]}][*].a[*].b]
c6 = [[1,2]["1"], {a=1}["a"], [1,2].1, {1=2}[1], {upper("a")=1}, max([1,5]...)]
}
job "j" {}
