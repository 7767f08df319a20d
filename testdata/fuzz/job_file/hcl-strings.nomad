locals {
c0 = [chomp("a\r\n\n"), indent(2,"a\nb\n"), join("-",["a"],[1]), lower("ÄB"), upper("äßя"), title("ab c-d e_f é"), replace("aba","a","/"), replace("ab","","-"), replace("a","/a/","b"), split(",",""), split("","aé"), split(",","a,,b")]
c1 = [strlen("aé👍🏽"), strrev("aé🇩🇪"), substr("héllo",1,3), substr("hello",-3,-1), substr("ab",5,1), substr("ab",-5,1), substr("abc",1,0), substr("abc",-1,0), trim("?!aé","é!?"), trimprefix("aab","a"), trimsuffix("ab","b"), trimspace(" a\n\u00a0")]
c2 = reverse("ab")
c3 = [regex_replace("ab1","([a-z])","$1-"), regex_replace("ab","(?P<x>a)","$${x}y$1y$$"), regex_replace("baac","a*","-"), regex_replace("aa","^a","b")]
c4 = format("%s|%5s|%-5s|%.2s|%q|%%|%t|%05s",1,"é","b","abc","<\"",true,"a")
c5 = format("%d|%03d|%+d|%x|%X|%o|%b|%05d|%#x|%.3d",1,2,3,255,255,8,5,-4,255,7)
c6 = format("%f|%.2f|%8.1f|%e|%g|%g|%.0f|%.3G",1.5,2.346,-3,1234.5,0.00001,1234567,2.5,1234.5)
c7 = format("%v|%v|%v|%#v|%v|%v|%[1]v","a",1.5,[1],"a",null,10000000)
c8 = [formatlist("%s=%s",["a","b"],1), formatlist("%s",[]), formatlist("a")]
}
job "j" {}
