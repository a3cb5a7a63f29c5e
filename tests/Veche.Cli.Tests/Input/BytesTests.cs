using Google.Protobuf;
using Grpc.Net.Client;
using Veche.Api;
using Veche.Cli.Input;
using Veche.Cli.Tests.Client;
using Veche.Cli.Transactions;
using Veche.Remote;
using Veche.Server;

namespace Veche.Cli.Tests.Input;

/// <summary>Bytes in are bytes stored, wherever they come from.</summary>
public sealed class BytesTests
{
    [Theory]
    [InlineData(new byte[] { })]
    [InlineData(new byte[] { 0x63, 0x61, 0x66, 0xe9 })]
    [InlineData(new byte[] { 0xc3, 0xa9, 0xc3 })]
    [InlineData(new byte[] { 0xf0, 0x9f, 0x98, 0x80, 0xff, 0x00, 0xed, 0xb2, 0x80 })]
    [InlineData(new byte[] { 0xef, 0xbf, 0xbd, 0xf0, 0x9f, 0x41 })]
    public void Any_bytes_come_back_from_text(byte[] bytes) => Assert.Equal(bytes, ByteText.Encode(ByteText.Decode(bytes)).ToByteArray());

    [Fact]
    public void Arguments_are_those_at_the_end_of_the_command_line()
    {
        string[] restored = RawArguments.Restore(["put", "", "caf\ufffd"], [.. "dotnet\0veche.dll\0put\0\0caf"u8, 0xe9, 0]);
        Assert.Equal(["put", "", "caf\udce9"], restored);
        Assert.Contains(
            "argument 2", Assert.Throws<CommandFailedException>(static () => RawArguments.Restore(["put", "caf\ufffd"], [])).Message, StringComparison.Ordinal);
    }

    [Fact]
    [Trait("Category", "Slow")]
    public async Task A_process_stores_what_it_is_given()
    {
        await using VecheServer server = await Run.MemberAsync();
        using var shell = ChildProcess.Shell(
            """
            veche() { dotnet "$0" "$@" --endpoints "$endpoints"; }
            endpoints=$1
            veche put "$(printf 'k\351')" "$(printf 'caf\351')"
            printf 'value("k\351") = "caf\351"\n\nput t "x\377"\nput u \376\n\nput t wrong\n' | veche txn
            printf '\377\376\n' | veche put "$(printf 'p\200')"
            veche get "$(printf 'k\351')" | od -An -tx1
            veche del "$(printf 'k\351')"
            """,
            ChildProcess.Program,
            server.ClientAddresses[0]);
        Assert.Equal("OK\nSUCCESS\n\nOK\n\nOK\nOK\n 6b e9 0a 63 61 66 e9 0a\n1\n", await ChildProcess.RestOfAsync(shell.Output));
        using GrpcChannel channel = GrpcChannel.ForAddress(server.ClientAddresses[0]);
        RangeResponse all = await new KV.KVClient(channel).RangeAsync(new RangeRequest { Key = ByteString.CopyFrom(0), RangeEnd = ByteString.CopyFrom(0) });
        Assert.Equal(
            ["70-80 FF-FE-0A", "74 78-FF", "75 FE"],
            all.Kvs.Select(static kv => $"{BitConverter.ToString(kv.Key.ToByteArray())} {BitConverter.ToString(kv.Value.ToByteArray())}"));
    }

    [Fact]
    public async Task A_word_with_an_at_sign_or_one_dash_is_itself()
    {
        await using VecheServer server = await Run.MemberAsync();
        Assert.Equal(0, (await Run.CommandAsync("put", "@k", "@/etc/hostname", "--endpoints", server.ClientAddresses[0])).Code);
        Assert.Equal(0, (await Run.CommandAsync("put", "--endpoints", server.ClientAddresses[0], "--", "dash", "-")).Code);
        Assert.Equal(0, (await Run.CommandAsync("txn", "--then", "put in-txn -", "--endpoints", server.ClientAddresses[0])).Code);
        Assert.Equal(
            "@k\n@/etc/hostname\ndash\n-\nin-txn\n-\n", (await Run.CommandAsync("get", "", "--prefix", "--endpoints", server.ClientAddresses[0])).Output);
    }

    [Fact]
    public async Task What_has_to_be_text_is_refused_when_it_is_none()
    {
        Ended ended = await Run.CommandAsync("user", "get", "ren\udce9");
        Assert.Equal((2, true), (ended.Code, ended.Error.Contains("NAME has bytes that are not UTF-8: ren\\xe9", StringComparison.Ordinal)));
    }

    [Fact]
    public void Strings_have_the_escapes_of_go() =>
        Assert.Equal(
            "c3-a9-ff-f0-9f-98-80-e9-41-00-07",
            BitConverter.ToString(ByteText.Encode(Words.Split("""  "\xc3\xa9\xff\U0001F600\351\u0041\0\a" """).Single()).ToByteArray()).ToLowerInvariant());

    [Theory]
    [InlineData("utf-16")]
    [InlineData("utf-16BE")]
    public void UTF16_without_a_mark_is_named(string name)
    {
        using var reader = new ByteReader(new MemoryStream(System.Text.Encoding.GetEncoding(name).GetBytes("put a b")));
        Assert.Contains("without a byte-order mark", Assert.Throws<CommandFailedException>(reader.ReadLine).Message, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("utf-8", false)]
    [InlineData("utf-8", true)]
    [InlineData("utf-16", true)]
    [InlineData("utf-16BE", true)]
    public void Transactions_are_read_however_they_were_saved(string name, bool isMarked)
    {
        var encoding = System.Text.Encoding.GetEncoding(name);
        byte[] file = [.. isMarked ? encoding.Preamble : [], .. encoding.GetBytes("value(\"ключ\") = \"é\"\r\n\r\nput a é\r\n\u00a0\r\ndel b\r\n\r\n\r\n")];
        using var reader = new ByteReader(new MemoryStream(file));
        TxnRequest request = TxnCommand.Read(reader);
        Assert.Equal((1, 1, 1), (request.Compare.Count, request.Success.Count, request.Failure.Count));
        Assert.Equal(
            ("ключ", "é", "é"),
            (request.Compare[0].Key.ToStringUtf8(), request.Compare[0].Value.ToStringUtf8(), request.Success[0].RequestPut.Value.ToStringUtf8()));
    }

    [Fact]
    public void A_space_that_is_none_is_named_with_its_line()
    {
        CommandFailedException exception = Assert.Throws<CommandFailedException>(static () =>
            TxnCommand.Read(new StringReader("version(\"k\") = 0\n\nput a\u00a0b\n")));
        Assert.StartsWith(
            "standard input, line 3: character 6 of 'put a\u00a0b' only looks like a space (U+00A0)", exception.Message, StringComparison.Ordinal);
    }
}
