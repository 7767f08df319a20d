locals {
c0 = [abs(-1.5), ceil(1.1), ceil(-1.1), floor(-1.1), min(3,"2"), signum(-4), parseint("-fF",16), parseint("Z",62), log(1,2)]
c1 = substr(pow(1,0.5), 0, 16)
}
job "j" {}
