using Veche.Checking.Models;

namespace Veche.Checking.Tests.Transactions;

public sealed class RepeatedElementTests
{
    [Theory]
    [InlineData("0+ax1 0=ax1 1+ax1 1=ax1 2+rx 2=rx11")]
    [InlineData("0+ax1 0=ax1 1+rx,ax1 1=rx1,ax1")]
    public void A_correct_history_that_appends_an_element_twice_is_unknown(string words) =>
        Assert.Equal(Verdict.Unknown, Notation.Judge(Notation.Transactions(words), HistoryModel.ListAppend));
}
