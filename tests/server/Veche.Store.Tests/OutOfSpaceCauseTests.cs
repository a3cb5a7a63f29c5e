using Veche.Log;
using Veche.Replica;

namespace Veche.Store.Tests;

/// <summary>A full volume is told from other failures.</summary>
public sealed class OutOfSpaceCauseTests
{
    [Fact]
    public void The_cause_is_found_by_its_type_or_by_the_text_of_an_IO_error_at_any_depth()
    {
        (Exception Cause, bool IsFull)[] cases =
        [
            (new StateFullException("x"), true),
            (new LogFullException("x"), true),
            (new IOException("append: No space left on device"), true),
            (new IOException("Disk quota exceeded"), true),
            (new IOException("Quota exceeded"), true),
            (new IOException("Input/output error"), false),
            (new InvalidDataException("No space left on device"), false),
        ];
        Assert.All(cases, static one => Assert.Equal(one.IsFull, OutOfSpace.IsCauseOf(one.Cause)));
        Assert.All(cases, static one => Assert.Equal(one.IsFull, OutOfSpace.IsCauseOf(new IOException("outer", one.Cause))));
    }
}
