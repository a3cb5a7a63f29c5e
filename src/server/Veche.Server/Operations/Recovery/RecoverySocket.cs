using System.Net.Sockets;
using System.Text.Json;
using System.Text.Json.Serialization.Metadata;
using Veche.Hosting;

namespace Veche.Server.Recovery;

/// <summary>
/// How <c>veche recover</c> reaches a waiting process: a socket file in the data directory, so it takes the right to change that data. Unlike a request in a
/// file, none outlives the process. Each message is JSON after its length.
/// </summary>
internal static class RecoverySocket
{
    private const int MaxMessageBytes = 1 << 20;

    /// <exception cref="IOException">The file cannot be made.</exception>
    public static Socket Listen(string directory)
    {
        try
        {
            UnixDomainSocketEndPoint file = EndpointIn(directory);
            Socket socket = HostSockets.Bind(file);
            if (!OperatingSystem.IsWindows())
            {
                File.SetUnixFileMode(file.ToString(), UnixFileMode.UserRead | UnixFileMode.UserWrite);
            }

            socket.Listen();
            return socket;
        }
        catch (SocketException exception)
        {
            throw new IOException($"cannot listen for `veche recover` in {directory}: {exception.Message}. Does another process use it?", exception);
        }
    }

    /// <exception cref="IOException">The path is too long.</exception>
    public static UnixDomainSocketEndPoint EndpointIn(string directory)
    {
        try
        {
            return new UnixDomainSocketEndPoint(Path.Combine(directory, "recover"));
        }
        catch (ArgumentOutOfRangeException exception)
        {
            throw new IOException($"the path {directory} is too long for a socket file. Name it by a shorter one, such as a symbolic link", exception);
        }
    }

    public static void Send<T>(Stream stream, T message, JsonTypeInfo<T> type)
    {
        byte[] json = JsonSerializer.SerializeToUtf8Bytes(message, type);
        stream.Write([.. BitConverter.GetBytes(json.Length), .. json]);
    }

    /// <exception cref="IOException">The connection has ended, or carries something else.</exception>
    public static T Receive<T>(Stream stream, JsonTypeInfo<T> type)
    {
        byte[] head = new byte[sizeof(int)];
        stream.ReadExactly(head);
        uint length = BitConverter.ToUInt32(head);
        byte[] json = length <= MaxMessageBytes ? new byte[length] : throw new IOException($"a message has over {MaxMessageBytes} bytes");
        stream.ReadExactly(json);
        try
        {
            return JsonSerializer.Deserialize(json, type) ?? throw new JsonException();
        }
        catch (JsonException exception)
        {
            throw new IOException("a message cannot be read", exception);
        }
    }
}
