locals {
c0 = [chunklist([1,2,3],2), chunklist([1],0), coalesce(null,"","a"), coalesce(1,"a"), coalescelist([],[1]), compact(["a","",null,1]), concat([1],["a"]), contains([1],"1"), contains([1],1), distinct([1,"1",2]), element([1,2],3), flatten([1,[[2],[]]])]
c1 = element([1,2],-1)
c2 = index(["a","b"],1)
c3 = [keys({b=1,a=2}), values({b=1,a=2}), length([1]), lookup({a=1},"b",2), merge({a=1},null,{a=2,b=3}), merge(), range(3), range(3,1), range(0,1,0.5), slice([1,2,3],1,2), sort([10,9]), zipmap(["a","a"],[1,2])]
c4 = [setunion([10,-1],[9,-2]), setunion([1],["a"]), setintersection([1,2],[2,3]), setproduct(["b","a"],[1,2])]
c5 = [try([][0],{}.a,3), can([][0]), can(1)]
c6 = [convert("1",number), convert([1,"a"],list(any)), convert([1,1],set(string)), convert([1,"true"],tuple([string,bool])), convert({a=1,b=2},object({a=string}))]
}
job "j" {}
