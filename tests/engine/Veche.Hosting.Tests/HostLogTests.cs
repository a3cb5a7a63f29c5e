using System.Reflection;
using Microsoft.Extensions.Logging;

namespace Veche.Hosting.Tests;

/// <summary>What operators filter by.</summary>
public sealed class HostLogTests
{
    [Fact]
    public void Each_message_has_an_event_id_of_its_own()
    {
        List<int> ids = [];
        foreach (MethodInfo method in typeof(HostLog).GetMethods(BindingFlags.Instance | BindingFlags.Public | BindingFlags.NonPublic))
        {
            if (method.GetCustomAttribute<LoggerMessageAttribute>() is { } message)
            {
                ids.Add(message.EventId);
            }
        }

        Assert.NotEmpty(ids);
        Assert.Equal(ids.Distinct().Order(), ids.Order());
    }
}
