namespace Veche.Api.Replication;

// Only a primary and its standby exchange it. It is public because protoc gives all messages of a file one visibility.
internal sealed partial class DeletedRange;
