using System.Buffers;
using System.Collections;
using System.Globalization;
using System.Text.Encodings.Web;
using System.Text.Json;
using Google.Protobuf;
using Google.Protobuf.Reflection;
using Grpc.Core;
using Microsoft.AspNetCore.Http;
using Veche.Api;
using Veche.Store;

namespace Veche.Server.Gateway;

/// <summary>Messages as the JSON that etcd's gateway speaks: names as in the protos, 64-bit numbers as texts, bytes in base64, nothing that is empty.</summary>
internal static class MessageToJson
{
    private static readonly JsonWriterOptions Compact = new() { Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping, SkipValidation = true };

    /// <summary>The answer to a call, or one of several. With <paramref name="late"/>, the message is its outline.</summary>
    public static void Write(IBufferWriter<byte> output, IMessage message, bool asResult, LateAnswer? late = null)
    {
        using var writer = new Utf8JsonWriter(output, Compact);
        if (asResult)
        {
            writer.WriteStartObject();
            writer.WritePropertyName("result");
        }

        Write(writer, message, late);
        if (asResult)
        {
            writer.WriteEndObject();
        }
    }

    /// <summary>Why there is no answer. The order of the names is etcd's: scripts compare whole bodies.</summary>
    public static void WriteError(IBufferWriter<byte> output, Status status, bool inStream)
    {
        using var writer = new Utf8JsonWriter(output, Compact);
        writer.WriteStartObject();
        if (inStream)
        {
            writer.WriteStartObject("error");
            writer.WriteNumber("grpc_code", (int)status.StatusCode);
            writer.WriteNumber("http_code", HttpStatusOf(status.StatusCode));
            writer.WriteString("message", status.Detail);
            writer.WriteString("http_status", Microsoft.AspNetCore.WebUtilities.ReasonPhrases.GetReasonPhrase(HttpStatusOf(status.StatusCode)));
            writer.WriteEndObject();
        }
        else
        {
            writer.WriteString("error", status.Detail);
            writer.WriteNumber("code", (int)status.StatusCode);
            writer.WriteString("message", status.Detail);
        }

        writer.WriteEndObject();
    }

    /// <summary>The table of etcd 3.5's gateway: a failed precondition is a bad request there.</summary>
    public static int HttpStatusOf(StatusCode code) => code switch
    {
        StatusCode.OK => StatusCodes.Status200OK,
        StatusCode.Cancelled => StatusCodes.Status408RequestTimeout,
        StatusCode.InvalidArgument or StatusCode.OutOfRange or StatusCode.FailedPrecondition => StatusCodes.Status400BadRequest,
        StatusCode.DeadlineExceeded => StatusCodes.Status504GatewayTimeout,
        StatusCode.NotFound => StatusCodes.Status404NotFound,
        StatusCode.AlreadyExists or StatusCode.Aborted => StatusCodes.Status409Conflict,
        StatusCode.PermissionDenied => StatusCodes.Status403Forbidden,
        StatusCode.Unauthenticated => StatusCodes.Status401Unauthorized,
        StatusCode.ResourceExhausted => StatusCodes.Status429TooManyRequests,
        StatusCode.Unimplemented => StatusCodes.Status501NotImplemented,
        StatusCode.Unavailable => StatusCodes.Status503ServiceUnavailable,
        _ => StatusCodes.Status500InternalServerError,
    };

    private static void Write(Utf8JsonWriter writer, IMessage message, LateAnswer? late)
    {
        writer.WriteStartObject();
        foreach (FieldDescriptor field in message.Descriptor.Fields.InFieldNumberOrder())
        {
            IEnumerable<KeyValue>? keyValues = late?.KeyValuesOf(message, field.FieldNumber);
            object value = keyValues is null ? field.Accessor.GetValue(message) : field.IsRepeated ? keyValues : keyValues.First();
            if (keyValues is null && (field.HasPresence ? !field.Accessor.HasValue(message) : IsEmpty(value)))
            {
                continue;
            }

            writer.WritePropertyName(field.Name);
            if (field.IsRepeated)
            {
                writer.WriteStartArray();
                foreach (object item in (IEnumerable)value)
                {
                    Write(writer, field, item, late);
                }

                writer.WriteEndArray();
            }
            else
            {
                Write(writer, field, value, late);
            }
        }

        writer.WriteEndObject();
    }

    private static bool IsEmpty(object value) => value switch
    {
        ICollection list => list.Count == 0,
        ByteString bytes => bytes.IsEmpty,
        string text => text.Length == 0,
        long number => number == 0,
        ulong number => number == 0,
        int number => number == 0,
        uint number => number == 0,
        bool flag => !flag,
        Enum name => Convert.ToInt32(name, CultureInfo.InvariantCulture) == 0,
        _ => false,
    };

    private static void Write(Utf8JsonWriter writer, FieldDescriptor field, object value, LateAnswer? late)
    {
        switch (value)
        {
            case IMessage message:
                Write(writer, message, late);
                break;
            case ByteString bytes:
                writer.WriteBase64StringValue(bytes.Span);
                break;
            case string text:
                writer.WriteStringValue(text);
                break;
            case bool flag:
                writer.WriteBooleanValue(flag);
                break;
            case int number:
                writer.WriteNumberValue(number);
                break;
            case uint number:
                writer.WriteNumberValue(number);
                break;
            case Enum name:
                int chosen = Convert.ToInt32(name, CultureInfo.InvariantCulture);
                writer.WriteStringValue(field.EnumType.FindValueByNumber(chosen)?.Name ?? chosen.ToString(CultureInfo.InvariantCulture));
                break;
            default:
                writer.WriteStringValue(Convert.ToString(value, CultureInfo.InvariantCulture));
                break;
        }
    }
}
