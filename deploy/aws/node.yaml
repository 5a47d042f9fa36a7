# The parts that are inserted into stack.yaml for each node: parameters, conditions, properties of Guard and of Rollout,
# resources, and for nodes 1 to 3 the end of the last resource. Nothing here may depend on the number of nodes: a node
# replaces its instance when its launch template changes. Nine copies have to fit into a template of 51,200 bytes, hence
# the compact style and the indent of one space.
---
  ExistingVolume@N@: {Type: String, Default: "", AllowedPattern: "(vol-[0-9a-f]+)?"}
  PackageUrl@N@: {Type: String, Default: "", AllowedPattern: "(s3://[A-Za-z0-9/_.+~-]+)?"}
  ImageId@N@: {Type: String, Default: "", AllowedPattern: "(ami-[0-9a-f]+)?"}
  InstanceType@N@: {Type: String, Default: ""}
---
  CommonPackage@N@: !Equals [!Ref PackageUrl@N@, ""]
  CommonImage@N@: !Equals [!Ref ImageId@N@, ""]
  CommonType@N@: !Equals [!Ref InstanceType@N@, ""]
  MakesVolume@N@: !Equals [!Ref ExistingVolume@N@, ""]
---
    - !Sub ${ExistingVolume@N@},${PackageUrl@N@},${ImageId@N@},${InstanceType@N@}
---
    - !GetAtt Template@N@.LatestVersionNumber
---

  Volume@N@:
   Type: AWS::EC2::Volume
   Condition: MakesVolume@N@
   DeletionPolicy: RetainExceptOnCreate
   UpdateReplacePolicy: Retain
   Properties:
    AvailabilityZone: @ZONE_OF_SUBNET@
    VolumeType: gp3
    Encrypted: true
    Size: !GetAtt Guard.Size@N@
    Throughput: !Ref VolumeMiBps
    Iops: !Ref VolumeIops
    Tags:
    - {Key: Name, Value: !Sub "${AWS::StackName}-@N@"}
    - {Key: "millrace:cluster", Value: !Ref "AWS::StackName"}
    - {Key: "millrace:node", Value: "@N@"}

  Template@N@:
   Type: AWS::EC2::LaunchTemplate
   Properties:
    LaunchTemplateData:
     ImageId: !If [CommonImage@N@, !GetAtt Common.Image, !Ref ImageId@N@]
     InstanceType: !If [CommonType@N@, !Ref InstanceType, !Ref InstanceType@N@]
     IamInstanceProfile: {Arn: !GetAtt Profile.Arn}
     SecurityGroupIds: [!Ref NodeGroup]
     MetadataOptions: {HttpTokens: required, HttpPutResponseHopLimit: 1}
     BlockDeviceMappings:
     - {DeviceName: /dev/xvda, Ebs: {VolumeType: gp3, VolumeSize: 16, Encrypted: true, DeleteOnTermination: true}}
     UserData:
      Fn::Base64: !Sub
      - "${Common.Start}NODE=@N@\nVOLUME=${V}\nROLE_ISSUERS=${RoleIssuers}\nROLE_AUDIENCE=${RoleAudience}\nPACKAGE=${P}\n${Common.End}"
      - V: !If [MakesVolume@N@, !Ref Volume@N@, !Ref ExistingVolume@N@]
        P: !If [CommonPackage@N@, !Ref PackageUrl, !Ref PackageUrl@N@]

  # It has no UpdatePolicy, so neither an update nor a rollback stops an instance.
  Node@N@:
   Type: AWS::AutoScaling::AutoScalingGroup
   DependsOn: @PREVIOUS@
   Properties:
    MinSize: "1"
    MaxSize: "1"
    VPCZoneIdentifier: [!Ref Subnet@ZONE@]
    HealthCheckType: EC2
    InstanceMaintenancePolicy: {MinHealthyPercentage: 0, MaxHealthyPercentage: 100}
    LaunchTemplate: {LaunchTemplateId: !Ref Template@N@, Version: !GetAtt Template@N@.LatestVersionNumber}
    Tags:
    - {Key: Name, Value: !Sub "${AWS::StackName}-@N@", PropagateAtLaunch: true}
    - {Key: "millrace:cluster", Value: !Ref "AWS::StackName", PropagateAtLaunch: true}
    - {Key: "millrace:node", Value: "@N@", PropagateAtLaunch: true}
---
   CreationPolicy: {ResourceSignal: {Count: 1, Timeout: @CREATION_TIMEOUT@}}
