using System.Net;
using System.Net.Sockets;

namespace Veche.Testing.Tests;

public sealed class TestPortsTests
{
    [Fact]
    public void A_port_is_not_handed_out_twice_though_nothing_listens_on_it()
    {
        int[] ports = TestPorts.Free(500);
        Assert.Equal(500, ports.Distinct().Count());
        TestPorts.Return(ports);
    }

    /// <summary>No file is involved, which another user could not open.</summary>
    [Fact]
    public void No_other_process_can_claim_the_range_of_a_port()
    {
        using var other = new TcpListener(IPAddress.Loopback, TestPorts.Free() / 200 * 200);
        Assert.Equal(SocketError.AddressAlreadyInUse, Assert.Throws<SocketException>(other.Start).SocketErrorCode);
    }
}
