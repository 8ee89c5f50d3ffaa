using ClusterActors.Protocol.Handshake;

namespace ClusterActors.Protocol.Tests.Handshake;

public class OpeningDetectorSpecs
{
    [Theory]
    [InlineData("", Opening.NeedMore)]
    [InlineData("G", Opening.NeedMore)]
    [InlineData("GET", Opening.NeedMore)]
    [InlineData("GET ", Opening.Http)]
    [InlineData("GET / HTTP/1.1\r\n", Opening.Http)]
    [InlineData("POST /", Opening.Http)]
    [InlineData("OPTIONS *", Opening.Http)]
    [InlineData("PRI * HTTP/2.0", Opening.Http)] // HTTP/2 preface: gets an HTTP answer
    [InlineData("C", Opening.NeedMore)] // CshBBrain or CONNECT
    [InlineData("CO", Opening.NeedMore)]
    [InlineData("CONNECT ", Opening.Http)]
    [InlineData("Cs", Opening.CshBBrain)]
    [InlineData("c", Opening.CshBBrain)]
    [InlineData("CSHBBRAIN\n", Opening.CshBBrain)]
    [InlineData("get /", Opening.CshBBrain)] // methods are case-sensitive; refused there in words
    [InlineData("GETX", Opening.NeedMore)] // could become a method nobody here has heard of
    [InlineData("PROPFIND /", Opening.Http)]
    [InlineData("GET/", Opening.CshBBrain)]
    [InlineData("ABCDEFGHIJKLMNOPQRSTU", Opening.CshBBrain)] // no method is as long
    [InlineData("SSH-2.0", Opening.CshBBrain)]
    [InlineData(" GET /", Opening.CshBBrain)]
    [InlineData("\r", Opening.NeedMore)]
    [InlineData("\r\n", Opening.NeedMore)]
    [InlineData("\r\nGET /", Opening.Http)] // RFC 9112 section 2.2
    [InlineData("\n\nGET /", Opening.Http)]
    [InlineData("\r\n\r\n\r\n", Opening.CshBBrain)] // but not without end
    [InlineData("\u0016\u0003\u0001", Opening.CshBBrain)] // TLS on a plain port
    internal void The_protocol_is_detected_from_the_first_bytes(string text, Opening expected) => Assert.Equal(expected, OpeningDetector.Detect(Bytes.Of(text)));

    [Theory]
    [InlineData("CshBBrain\r\n", Opening.CshBBrain)]
    [InlineData("GET / HTTP/1.1\r\n", Opening.Http)]
    internal void A_prefix_of_a_valid_opening_is_never_detected_as_another_protocol(string text, Opening expected)
    {
        for (var length = 0; length < text.Length; length++)
            Assert.Contains(OpeningDetector.Detect(Bytes.Of(text[..length])), new[] { Opening.NeedMore, expected });
    }
}
