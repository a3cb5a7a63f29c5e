using System.Text.Json.Serialization;

namespace Veche.Server.Recovery;

internal enum RecoverySource
{
    Survivor,
    Copy,
    Archive,

    /// <summary>Its bytes follow the request.</summary>
    Snapshot,
}

/// <summary>What <c>veche recover</c> asks of a waiting process. The fields are its options.</summary>
internal sealed record RecoveryRequest(RecoverySource Source, string[] Without, string[] KeyFiles)
{
    /// <summary>Of the copy or the archive; null for the process's own archive.</summary>
    public string? Location { get; init; }

    public long? Revision { get; init; }

    public long? TimeMs { get; init; }

    public string? Timeline { get; init; }

    public string? ClusterId { get; init; }

    public bool SkipsHashCheck { get; init; }
}

internal sealed record RecoveryReply(bool IsDone, string Message);

[JsonSourceGenerationOptions(RespectNullableAnnotations = true, RespectRequiredConstructorParameters = true)]
[JsonSerializable(typeof(RecoveryRequest))]
[JsonSerializable(typeof(RecoveryReply))]
internal sealed partial class RecoveryJson : JsonSerializerContext;
