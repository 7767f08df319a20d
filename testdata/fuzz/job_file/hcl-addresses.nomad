locals {
c0 = [cidrhost("10.1.2.3/16",258), cidrhost("10.0.0.0/24",-2), cidrhost("fd00::/64",17), cidrnetmask("10.0.0.0/12"), cidrsubnet("10.0.0.0/8",8,2), cidrsubnet("fd00::/56",16,162), cidrsubnets("10.1.0.0/16",4,4,8,4)]
c1 = [timeadd("2020-02-28T23:00:00+02:00","25h"), timeadd("2020-01-01T00:00:00Z","-1.5s"), formatdate("YYYY YY MMMM MMM MM M DD D EEEE EEE hh h HH H AA aa mm m ss s ZZZZZ ZZZZ ZZZ Z 'it''s'","2020-02-03T16:05:06Z"), formatdate("ZZZ Z","2020-02-03T16:05:06-08:00")]
c2 = [basename("a/b/"), basename(""), basename("/"), dirname("a/../b/c"), dirname("a"), dirname("/a")]
}
job "j" {}
