using static Veche.Replica.Tests.Typed.Releases;

namespace Veche.Replica.Tests.Typed;

/// <summary>The time and the ids that a handler gets.</summary>
public sealed class CommandContextTests
{
    [Fact]
    public void A_command_has_its_proposers_time_and_one_from_before_the_activation_has_that_ones()
    {
        var first = new Stamper { ProposalClock = static () => 5 };
        Assert.Throws<NotActiveException>(() => first.Encode(new Deposit(1), Request(1)));
        first.Feed(first.Activation([first.Own])!.Value);
        first.ProposalClock = static () => 7;

        Stamper other = new Stamper { ProposalClock = static () => 9 }.RestoredFrom(first);
        Assert.Equal("Applied 7, Applied 5", other.Feed(first.Encode(new Deposit(1), Request(1)), DepositOf(1, request: 2)));
    }

    [Fact]
    public void Commands_keep_their_format_while_a_member_lacks_the_context_and_code_may_stop_using_it()
    {
        var plain = new Release<Holdings>(new(0), DepositFormats.Default).On("deposit", static (Deposit deposit) => deposit.Amount);
        var code = new Stamper { ProposalClock = static () => 5 };
        code.Feed(code.Activation([code.Own, plain.Offer])!.Value);
        Assert.Equal(DepositOf(1).Memory, code.Encode(new Deposit(1), Request(1)).Memory);

        code.Feed(code.Activation([code.Own])!.Value);
        Assert.Equal("Applied 3", plain.RestoredFrom(code).Feed(code.Encode(new Deposit(3), Request(1))));
    }

    [Fact]
    public void Ids_are_a_stored_format() => Assert.Equal("00000000-0001-7000-b669-cdf33d2891f7", $"{new CommandContext(unixMs: 1, session: 2, index: 3).NewId()}");

    private sealed class Stamper : ImmutableStateMachine<Holdings>
    {
        public Stamper()
            : base(new(0), DepositFormats.Default) => Handle("deposit", static (Deposit _, CommandContext context) => (int)context.Now.ToUnixTimeMilliseconds());
    }
}
