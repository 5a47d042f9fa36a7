# The parts that are inserted into stack.yaml for each node: parameters, conditions, resources, and for nodes 1 to 3 the
# end of the last resource. Nothing here may depend on the number of nodes: a launch template that changes replaces its
# instance. Nine copies have to fit into a template of 51,200 bytes, hence the compact style and the indent of one space.
---
  ExistingVolume@N@: {Type: String, Default: "", AllowedPattern: "(vol-[0-9a-f]+)?", Description: For node @N@ in place of the stack's own}
  PackageUrl@N@: {Type: String, Default: "", AllowedPattern: "(s3://[A-Za-z0-9/_.+~-]+)?", Description: To fix node @N@ alone}
  ImageId@N@: {Type: String, Default: "", AllowedPattern: "(ami-[0-9a-f]+)?", Description: To fix node @N@ alone}
  InstanceType@N@: {Type: String, Default: "", Description: To fix node @N@ alone}
---
  CommonPackage@N@: !Equals [!Ref PackageUrl@N@, ""]
  CommonImage@N@: !Equals [!Ref ImageId@N@, ""]
  CommonType@N@: !Equals [!Ref InstanceType@N@, ""]
  MakesVolume@N@: !Equals [!Ref ExistingVolume@N@, ""]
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
    Size: !Ref VolumeGiB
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
     ImageId: !If [CommonImage@N@, !If [ChoosesImage, !GetAtt Image.Id, !Ref ImageId], !Ref ImageId@N@]
     InstanceType: !If [CommonType@N@, !Ref InstanceType, !Ref InstanceType@N@]
     IamInstanceProfile: {Arn: !GetAtt Profile.Arn}
     SecurityGroupIds: [!Ref NodeGroup]
     MetadataOptions: {HttpTokens: required, HttpPutResponseHopLimit: 1}
     BlockDeviceMappings:
     - {DeviceName: /dev/xvda, Ebs: {VolumeType: gp3, VolumeSize: 16, Encrypted: true, DeleteOnTermination: true}}
     UserData:
      Fn::Base64: !Sub
      - |
       #!/bin/bash
       cat >/etc/millrace-aws.conf <<END
       export AWS_DEFAULT_REGION=${AWS::Region}
       STACK=${AWS::StackName}
       STACK_ID=${AWS::StackId}
       NODE=@N@
       VOLUME=${Volume}
       VPC=${@VPC@}
       ZONES=@ZONES@
       HOSTED_ZONE=${Names}
       DOMAIN=${DomainName}
       AUTHORITY=${Authority}
       ADMIN_SECRET=${AdminPassword}
       BUCKET=${UsedBucket.Name}
       ROLE_ISSUERS=${RoleIssuers}
       ROLE_AUDIENCE=${RoleAudience}
       PACKAGE=${Package}
       END
       ${Install}
      - Volume: !If [MakesVolume@N@, !Ref Volume@N@, !Ref ExistingVolume@N@]
        Package: !If [CommonPackage@N@, !Ref PackageUrl, !Ref PackageUrl@N@]
        Install: !FindInMap [UserData, Install, Script]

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
   UpdatePolicy:
    AutoScalingRollingUpdate: {MinInstancesInService: 0, MaxBatchSize: 1, WaitOnResourceSignals: true, PauseTime: PT1H,
     SuspendProcesses: [HealthCheck, ReplaceUnhealthy, AZRebalance, AlarmNotification, ScheduledActions]}
---
   CreationPolicy: {ResourceSignal: {Count: 1, Timeout: @CREATION_TIMEOUT@}}
