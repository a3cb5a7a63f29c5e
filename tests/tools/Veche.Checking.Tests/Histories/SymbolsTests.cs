using System.Text;
using Veche.Checking.Histories;

namespace Veche.Checking.Tests.Histories;

public sealed class SymbolsTests
{
    private readonly Symbols _symbols = new();

    [Theory]
    [InlineData("0", "0.0")]
    [InlineData("true", "true")]
    [InlineData("9223372036854775807", "9223372036854775807.0")]
    [InlineData("-9223372036854775808", "-9223372036854775808.0")]
    [InlineData("9223372036854775808", "9223372036854775808.0")]
    [InlineData("-9223372036854775809", "-9223372036854775809.0")]
    [InlineData("1", "1.00000000000000000000000000000000")]
    [InlineData("1.00000000000000000000000000000001", "10.0000000000000000000000000000001e-1")]
    [InlineData("-2.5E+400", "-25e399")]
    [InlineData("-0.0025", "-25e-4")]
    [InlineData("0", "-0e400")]
    [InlineData("1e9999999999", "1e9999999999")]
    [InlineData("1E+300", "10e299")]
    [InlineData("1E-300", "10e-301")]
    public void A_scalar_has_one_symbol_however_it_is_written(string shown, string written)
    {
        Assert.Equal(shown, _symbols.Show(Of(written)));
        Assert.Equal(Of(shown), Of(written));
        Assert.Equal(2, _symbols.Count);
    }

    [Theory]
    [InlineData("true", "false")]
    [InlineData("0.10000000000000000000000001", "0.10000000000000000000000002")] // a double would round these
    [InlineData("0.00000000000000000000000000011", "0.00000000000000000000000000012")] // and a decimal these
    public void Different_scalars_have_different_symbols(string one, string other) => Assert.NotEqual(Of(one), Of(other));

    [Fact]
    public void No_string_is_null() => Assert.Equal(Symbols.Null, _symbols.Of(null));

    private int Of(string json) => _symbols.OfJson(Encoding.UTF8.GetBytes(json));
}
