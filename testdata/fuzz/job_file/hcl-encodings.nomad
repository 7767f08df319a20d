locals {
c0 = [base64encode("é?"), base64decode("YQ=="), urlencode("a b/é~*"), csvdecode("a,b\r\n1,\"x\"\",\"\n\n"), jsondecode("{\"a\":[1.5,null]}"), "<&\u0001\u0008\u2028"]
c1 = jsondecode("[123456789012345678901234567890, 0.12345678901234567]")
c2 = yamldecode("a: [1.50, yes, 'no', True, ~, 0x1f, 010, 0o10, n, off, 1_000, +1, 2001-01-02, tRue]")
c3 = yamlencode({b=[1,{c=null,d=[]},[2,3]],a={x=true,y={}},s="a\nb\n",t="a\nb",u=" a\n\n",v="a \nb",w="é\t😀"})
c4 = [yamlencode("a"), yamlencode(1), yamlencode([]), yamlencode("a\nb"), yamlencode(["a\n\n"])]
c5 = yamlencode({a=join(" ",range(40))})
c6 = [md5("a"), sha1("a"), sha256("a"), sha512("a"), uuidv5("dns","a"), uuidv5("6ba7b811-9dad-11d1-80b4-00c04fd430c8","a")]
}
job "j" {}
